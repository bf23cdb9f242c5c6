# GNU make. `make` alone lists the targets; PYTHON names the interpreter the virtual environment is made from.
# A later Python also works, if pip finds a build of orjson for it: that needs glibc 2.39, or Rust.
TESTED_PYTHON := python$(file < .python-version)
PYTHON ?= $(shell $(TESTED_PYTHON) -V >/dev/null 2>&1 && echo $(TESTED_PYTHON) || echo python3)
export PYTHON
# Many images set it: then each process of each node would compile the sources anew.
unexport PYTHONDONTWRITEBYTECODE
# Tests talk to nodes on this machine, whatever proxy leads to the web.
export no_proxy := 127.0.0.1,localhost,::1,$(or $(no_proxy),$(NO_PROXY))
# Debian puts nginx and HAProxy there, and only root's PATH has it.
export PATH := $(PATH):/usr/sbin

VENV := .venv
BIN := $(VENV)/bin
SOURCES := setup.py $(shell find src -name "*.pyx" -o -name "*.pxd")
QUICK_TOOLS := $(VENV)/.installed-quick-test node_modules/.installed
TOOLS := $(VENV)/.installed-test node_modules/.installed
# Each worker collects all tests of its lane, so more than 16 gain nothing.
WORKERS ?= $(shell cores=$$(nproc); echo $$((cores < 16 ? cores : 16)))
# More for the lanes whose tests also wait, and most for those that wait as long as they compute.
MORE_WORKERS = $(shell expr $(WORKERS) \* 3 / 2)
MOST_WORKERS = $(shell expr $(WORKERS) \* 2)
# The lanes' budgets are in tests/support/lanes/run.py. `checks` takes the cores that are idle while `unit` collects.
QUICK_LANES := checks+unit smoke
CI_LANES := $(QUICK_LANES) slow released sim sweeps docs packaging nodes browser
# The seed by which CI's lanes sample: tests/support/sample.py.
SAMPLE ?= $(shell git rev-parse --short=12 'HEAD^{tree}' 2>/dev/null || echo 0)
unexport SAMPLE
SEEDS_CI := 50
SEEDS_DEEP := 2000
# Many seeds are run with the code under test compiled: that takes some minutes once, and half as long for each seed.
SIM := build/sim
ASAN := build/asan
# With pinned versions, a new release of a package cannot change a test's result. pip's warnings are about the machine's
# package indexes, and are shown only with an error.
PIP_INSTALL := sh -c 'said=$$("$$@" 2>&1) || { echo "$$said" >&2; exit 1; }' - \
	$(BIN)/pip install -q --disable-pip-version-check -c constraints.txt
RUN_LANES := MAKE="$(MAKE)" $(BIN)/python -m tests.support.lanes.run
PYTEST := $(BIN)/python -m pytest -q -ra
# Only these: each process of each lane would take seconds to load all that are installed.
PLUGINS := --disable-plugin-autoload -p xdist -p timeout -p hypothesispytest -p tests.support.lanes.plugin
# The schema test runs by itself, because each process that collects it makes all its requests.
SCHEMA := tests/sweeps/test_schema.py
# One line of progress. Times and figures go to files that are named after the target.
LANE = $(PYTEST) --no-header -o console_output_style=classic $(PLUGINS) --lane=test-output/$@ --ignore=$(SCHEMA)
SHARED_OUT = --dist worksteal -n
# Three forks for each core, because some unit tests wait for a timeout.
FORKS = -p tests.support.lanes.forks --forks $(shell expr $(WORKERS) \* 3)
CI_LANE = SAMPLE=$(SAMPLE) $(LANE) -m "not deep and not smoke and not wheels" --fork-nodes
DEEP_LANE = $(LANE) -m "deep or sampled"

.DEFAULT_GOAL := help
.PHONY: help install run demo test test-ci test-deep quick-tools test-tools prerequisites lint types schema
.PHONY: $(subst +, ,$(CI_LANES))
.PHONY: deep deep-sim deep-sweeps deep-nodes deep-browser fresh package-test wheels wheels-test full seeds mutants soak fuzz
.PHONY: all-released bench bench-team bench-sizing bench-released bench-peers trace times reference catalogs pins release deb rpm image clients clean

help:
	@echo "make install         builds raft-chat into the virtual environment $(VENV)"
	@echo "make run             one node on http://127.0.0.1:12380, data in ./raft-chat-1"
	@echo "make demo            a made-up team to look around in, data in ./raft-chat-demo"
	@echo
	@echo "make test            lint, types, quick tests, and a few with real nodes"
	@echo "make test-ci         that, and all other lanes of CI (LANES=\"nodes browser\")"
	@echo "make test-deep       the long tests, and all that CI only samples"
	@echo "make lint types      ruff and ESLint; mypy and tsc"
	@echo "make unit            one folder of tests/; also sweeps, sim, nodes, browser, …"
	@echo "make seeds           fresh simulator seeds for a minute (or SEEDS=1000)"
	@echo "make mutants         planted bugs: how many seeds it takes to find each"
	@echo "make package-test    other ways to install; oldest and newest dependencies"
	@echo "make soak            real nodes under faults, with a report (MINUTES=60)"
	@echo "make fuzz            C beside Python, under AddressSanitizer (MINUTES=20)"
	@echo "make full            tests at full size, for hours (FULL=\"walk logins\")"
	@echo "make times           the dearest tests of the last run (TIMES_ARGS=\"--by cpu\")"
	@echo
	@echo "make bench           benchmarks and bounds on speed, as one table"
	@echo "make bench-team      a team's day, for 200 and 2,000 people, beside the release"
	@echo "make bench-sizing    what sockets and learners cost, checked with 10,000 people"
	@echo "make bench-peers     beside PostgreSQL, etcd and NATS (PEERS_ARGS=--help)"
	@echo "make bench-released  this version beside the last release"
	@echo "make trace           a batch of posts, a lone post and removals, step by step"
	@echo
	@echo "make release         dist/: all that a user can download, with checksums"
	@echo "make deb rpm         dist/: the packages for this machine's processor"
	@echo "make image           dist/: the container image for this machine's processor"
	@echo "make clients         dist/: the Python client's wheel, and the npm package"
	@echo "make wheels          dist/: x86-64 and aarch64"
	@echo "make wheels-test     a release, and its manual, in empty systems, as root"
	@echo "make catalogs        extracts the texts, and lists those without a translation"
	@echo "make reference       docs/reference/, from the descriptions in the code"
	@echo "make pins            constraints.txt, with the newest allowed versions"
	@echo "make clean           removes what was built, and no node's data"

# Its paths are written into it: a clone that was moved, or copied with it, gets a new one. So does one whose Python is
# gone or too old.
CREATED_IN := $(file < $(VENV)/.created)
ifneq ($(CREATED_IN),)
ifneq ($(CREATED_IN),$(shell $(BIN)/python -ISc 'import sys; sys.exit(sys.version_info < (3, 14))' 2>/dev/null && pwd -P))
.PHONY: $(VENV)/.created
endif
endif

$(VENV)/.created:
	@sh scripts/prerequisites build
	@echo "creating the virtual environment $(VENV)"
	@$(PYTHON) -m venv --clear $(VENV) || { \
		echo "Where there are no symbolic links, name another place: make VENV=/path/to/environment …" >&2; exit 1; }
	@pwd -P >$@

# Prints the requirements that a Python expression picks from pyproject.toml, which it calls `file`.
requirements = $(BIN)/python -c 'import tomllib; file = tomllib.load(open("pyproject.toml", "rb")); print(*$(1), sep="\n")'
optional = file["project"]["optional-dependencies"]["$(1)"]
# `test` names `raft-chat[quick-test]`, which pip would look for in the index.
extra = file["project"]["dependencies"] + $(if $(filter test,$(1)),$(call optional,quick-test) + $(optional)[1:],$(optional))

$(VENV)/.build-tools: $(VENV)/.created pyproject.toml constraints.txt
	@echo "installing Cython and setuptools"
	@$(call requirements,file["build-system"]["requires"]) >$(VENV)/build.txt
	@$(PIP_INSTALL) --no-compile -r $(VENV)/build.txt
	@touch $@

# Apart from pip, which would hide the progress. pip then finds the modules built. Warnings about Cython's C
# are shown only with an error. The test of the wheel reuses the translations to C.
$(VENV)/.compiled: $(VENV)/.build-tools $(SOURCES)
	@echo "compiling the C modules"
	@CYTHON_CACHE_DIR="$${CYTHON_CACHE_DIR:-build/translated}" \
		$(BIN)/python setup.py -q build_ext --inplace $(if $(QUIET),>/dev/null) 2>$(VENV)/compiler.log \
		|| { cat $(VENV)/compiler.log >&2; exit 1; }
	@touch $@

# Apart from raft-chat, so that pip, which takes one core, can work while the modules are compiled.
$(VENV)/.packages: $(VENV)/.build-tools
	@echo "installing the packages that raft-chat needs"
	@$(call requirements,file["project"]["dependencies"]) >$(VENV)/packages.txt
	@$(PIP_INSTALL) -r $(VENV)/packages.txt
	@touch $@

# An optional dependency of pyproject.toml. Few of its modules are ever imported, so they get no bytecode ahead.
.PRECIOUS: $(VENV)/.packages-%
$(VENV)/.packages-%: $(VENV)/.packages
	@echo "installing the packages for '$*'"
	@$(call requirements,$(call extra,$*)) >$(VENV)/$*.txt
	@$(PIP_INSTALL) --no-compile -r $(VENV)/$*.txt
	@touch $@

# Without isolation, because pip applies no constraints to the tools of an isolated build.
$(VENV)/.editable: $(VENV)/.packages | $(VENV)/.compiled
	@echo "installing raft-chat"
	@$(PIP_INSTALL) --no-build-isolation --no-deps -e .
	@touch $@

$(VENV)/.installed: $(VENV)/.compiled $(VENV)/.editable
	@touch $@

# The packages are no prerequisite: with -j, two pips would work on the environment at once.
$(VENV)/.installed-%: $(VENV)/.installed
	@$(MAKE) -s $(VENV)/.packages-$*
	@touch $@

# In an environment of its own: the old pins may contradict pyproject.toml.
pins: $(VENV)/.created
	$(PYTHON) -m venv --clear build/pins
	@$(call requirements,$(call extra,test)) >build/pins/test.txt
	build/pins/bin/pip install -q --disable-pip-version-check --no-compile --upgrade -r build/pins/test.txt
	{ head -n 1 constraints.txt && build/pins/bin/pip freeze --all --exclude pip; } >build/pins/constraints.txt
	mv build/pins/constraints.txt constraints.txt

node_modules/.installed: package.json package-lock.json
	@sh scripts/prerequisites quick-test
	@echo "installing ESLint and tsc"
	@npm ci --ignore-scripts --no-audit --no-fund --loglevel=error >/dev/null
	@touch $@

install: $(VENV)/.created
	@$(MAKE) -s -j2 $(VENV)/.installed

run: install
	@echo "starting on http://127.0.0.1:12380 (Ctrl-C ends it)"
	@exec $(BIN)/raft-chat --id 1 --cluster http://127.0.0.1:12379 --port 12380

demo: install
	@exec $(BIN)/python -m demo

lint: $(QUICK_TOOLS)
	$(BIN)/ruff check
	$(BIN)/ruff format --check
	node_modules/.bin/eslint
	$(BIN)/python scripts/catalogs.py check

types: $(QUICK_TOOLS)
	$(BIN)/mypy
	$(BIN)/python scripts/js_types.py

# Without a line for each compiled module, the first `make test` fits on a screen too.
quick-tools: $(VENV)/.created
	@$(MAKE) -s -j3 QUIET=1 $(VENV)/.compiled $(VENV)/.packages-quick-test node_modules/.installed
	@$(MAKE) -s $(QUICK_TOOLS)

test-tools: quick-tools prerequisites
	@$(MAKE) -s $(TOOLS)

prerequisites:
	@sh scripts/prerequisites test

# What anybody runs before a commit.
test: quick-tools
	@$(RUN_LANES) $(QUICK_LANES)

# What a change must pass. It asks only whether the code is right: seeds and versions are fixed, and speed is left to
# `make bench`.
test-ci: test-tools
	@SAMPLE=$(SAMPLE) $(RUN_LANES) $(or $(LANES),$(CI_LANES))

# The tests that take long or need more programs. With FRESH set, tests draw new seeds and builds take the newest tools.
test-deep: test-tools
	@sh scripts/prerequisites deep
	@FRESH=1 $(RUN_LANES) $(or $(LANES),deep fresh deep-sim deep-sweeps package-test deep-nodes deep-browser)

checks: $(QUICK_TOOLS)
	@$(MAKE) -j$(WORKERS) -O types lint

# Temporary files are kept in memory, because flushes to a disk would take a fifth of the time.
unit: $(QUICK_TOOLS)
	@$(LANE) $(FORKS) --in-memory -m "not deep and not slow" tests/unit

slow: $(QUICK_TOOLS)
	@$(LANE) $(FORKS) -m "slow and not deep" tests/unit

smoke: $(VENV)/.installed-quick-test
	@$(LANE) $(SHARED_OUT) $(WORKERS) -m smoke tests/nodes tests/docs

sim: $(TOOLS)
	@$(CI_LANE) $(SHARED_OUT) $(WORKERS) tests/sim
	@SAMPLE=$(SAMPLE) $(BIN)/python -m tests.sim --seeds $(SEEDS_CI) --among $(SEEDS_DEEP) --jobs $(WORKERS)

# Each worker takes whole files, because the tests of a file share expensive fixtures.
sweeps: $(TOOLS) schema
	@$(CI_LANE) --dist loadfile -n $(WORKERS) tests/sweeps

schema: $(TOOLS)
	@$(CI_LANE) -p schemathesis $(SCHEMA)

docs: $(TOOLS)
	@$(CI_LANE) $(SHARED_OUT) $(WORKERS) tests/docs

packaging: $(TOOLS)
	@$(CI_LANE) tests/packaging

nodes: released
	@$(CI_LANE) $(SHARED_OUT) $(MOST_WORKERS) tests/nodes

# Not beside tests that make networks: Chromium aborts its requests whenever the machine gains or loses an address.
browser: $(TOOLS)
	@$(CI_LANE) $(SHARED_OUT) $(WORKERS) tests/browser

# The only release that CI's tests run. A test would build it too, but on a busy machine that uses up its timeout.
released: $(VENV)/.installed-test
	@$(BIN)/python -c 'from tests.support.released import LATEST; LATEST.build()'

all-released: $(VENV)/.installed-test
	@$(BIN)/python -c 'from tests.support.released import RELEASES; [release.build() for release in RELEASES]'

deep: $(TOOLS)
	@$(DEEP_LANE) $(SHARED_OUT) $(WORKERS) tests/unit

fresh: $(TOOLS)
	@FRESH=1 $(LANE) -m "hypothesis and not deep" tests/unit tests/sweeps/protocols tests/sweeps/storage

deep-sim: $(TOOLS)
	@$(DEEP_LANE) $(SHARED_OUT) $(WORKERS) tests/sim
	@$(MAKE) seeds SEEDS=$(SEEDS_DEEP)
	@$(MAKE) seeds

deep-sweeps: all-released
	@$(DEEP_LANE) $(SHARED_OUT) $(MORE_WORKERS) tests/sweeps
	@$(PYTEST) $(SCHEMA)

deep-nodes: all-released
	@$(DEEP_LANE) $(SHARED_OUT) $(MORE_WORKERS) tests/nodes tests/docs

deep-browser: $(TOOLS) all-released
	@$(DEEP_LANE) $(SHARED_OUT) $(WORKERS) tests/browser

package-test: $(TOOLS) $(VENV)/.installed-wheels
	@sh scripts/prerequisites package
	@FRESH=1 $(DEEP_LANE) $(SHARED_OUT) $(WORKERS) tests/packaging

BUILD_RELEASE = $(BIN)/python -m scripts.release $(1) --machines $(MACHINES) $(RELEASE_ARGS)

release: $(VENV)/.installed-wheels
	@sh scripts/prerequisites release
	@$(call BUILD_RELEASE,all)

wheels deb rpm image: $(VENV)/.installed-wheels
	@[ $@ = wheels ] || sh scripts/prerequisites $@
	@$(call BUILD_RELEASE,$@)

clients:
	@$(PYTHON) scripts/client_packages.py

wheels-test: release $(VENV)/.installed-test
	@sh scripts/prerequisites wheels
	@$(LANE) -m wheels tests/packaging

full: $(VENV)/.installed-test
	@sh scripts/prerequisites test
	@$(BIN)/python -m tests.full $(FULL)

$(SIM)/.compiled: $(VENV)/.installed-test $(shell find src -name "*.py") tests/sim/compiled.py
	$(BIN)/python -m tests.sim.compiled $(SIM)
	@touch $@

seeds: $(VENV)/.installed-test $(if $(SEEDS),$(SIM)/.compiled)
	@$(if $(SEEDS),PYTHONPATH=$(SIM)) $(BIN)/python -m tests.sim \
		$(if $(SEEDS),--seeds $(SEEDS)) --counters test-output/sim-$(or $(SEEDS),fresh).counters.txt $(SIM_ARGS)

times: $(VENV)/.installed-quick-test
	@$(BIN)/python -m tests.support.lanes $(TIMES_ARGS)

mutants: $(VENV)/.installed-test
	$(BIN)/python -m tests.sim.mutants.twins
	$(BIN)/python -m tests.sim --mutants $(SIM_ARGS)

soak: $(VENV)/.installed-test $(VENV)/.installed-soak
	@sh scripts/prerequisites test
	$(BIN)/python -m tests.sweeps.soak --minutes $(or $(MINUTES),10) $(SOAK_ARGS)

# Python itself is not instrumented, so the sanitizer's library must be loaded first, and see each allocation.
fuzz: $(VENV)/.installed-test
	CFLAGS="-O1 -g -fwrapv -fsanitize=address" LDFLAGS=-fsanitize=address \
		$(BIN)/python setup.py -q build --build-base $(ASAN) --build-lib $(ASAN)/lib
	LD_PRELOAD="$$($(CC) -print-file-name=libasan.so)" ASAN_OPTIONS=detect_leaks=0 PYTHONMALLOC=malloc \
		PYTHONPATH=$(ASAN)/lib $(BIN)/python -m tests.sweeps.differential --minutes $(or $(MINUTES),20) $(FUZZ_ARGS)

bench: $(TOOLS) $(VENV)/.installed-bench
	@sh scripts/prerequisites bench
	@mkdir -p build
	$(PYTEST) --durations=10 bench --ignore=bench/bench_released.py --benchmark-only --benchmark-quiet --benchmark-json=build/bench.json
	@$(BIN)/python -m bench.report build/bench.json
	@$(BIN)/python -m bench.bench_files

bench-team: $(VENV)/.installed-test
	@$(BIN)/python -m bench.team $(TEAM_ARGS)

bench-sizing: $(VENV)/.installed-test
	@$(BIN)/python -m bench.team.sizing $(TEAM_ARGS)

bench-released: $(VENV)/.installed-test
	@scripts/prerequisites bench
	$(PYTEST) --durations=10 -s bench/bench_released.py --benchmark-only --benchmark-quiet

trace: $(VENV)/.installed-test
	@scripts/prerequisites bench
	@$(BIN)/python -m bench.trace $(TRACE_ARGS)
	@$(BIN)/python -m bench.trace.lone_post
	@$(BIN)/python -m bench.trace.removal

bench-peers: $(VENV)/.installed-test
	@sh scripts/prerequisites bench
	@$(BIN)/python -m bench.peers.run $(PEERS_ARGS)

catalogs: $(QUICK_TOOLS)
	$(BIN)/python scripts/catalogs.py update
	$(BIN)/python scripts/catalogs.py missing

reference: $(VENV)/.installed
	$(BIN)/python -m scripts.clients
	$(BIN)/python -m scripts.command_overview
	$(BIN)/python scripts/reference.py

clean:
	rm -rf $(VENV) node_modules build dist test-output .pytest_cache .mypy_cache .ruff_cache .hypothesis .benchmarks
	rm -rf src/*.egg-info src/raftchat/_log.c
	find src -name "*.so" -delete
	find src tests bench demo -name __pycache__ -type d -prune -exec rm -rf {} +
