# GNU make. `make` alone lists the targets; PYTHON names the interpreter the virtual environment is made from.
PYTHON ?= python3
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
TOOLS := $(VENV)/.installed-test node_modules/.installed
WORKERS ?= 2
# More for the lanes whose tests also wait, and most for those that wait as long as they compute.
MORE_WORKERS = $(shell expr $(WORKERS) \* 3 / 2)
MOST_WORKERS = $(shell expr $(WORKERS) \* 2)
SEEDS_QUICK := 100
SEEDS_CI := 300
SEEDS_DEEP := 2000
# Many seeds are run with the code under test compiled: that takes some minutes once, and half as long for each seed.
SIM := build/sim
ASAN := build/asan
# With pinned versions, a new release of a package cannot change a test's result. pip's warnings are about the machine's
# package indexes, and are shown only with an error.
PIP_INSTALL := sh -c 'said=$$("$$@" 2>&1) || { echo "$$said" >&2; exit 1; }' - \
	$(BIN)/pip install -q --disable-pip-version-check -c constraints.txt
LANES := MAKE="$(MAKE)" sh scripts/lanes
PYTEST := $(BIN)/python -m pytest -q -ra
# Only these: each process of each lane would take seconds to load all that are installed.
PLUGINS := --disable-plugin-autoload -p xdist -p timeout -p hypothesispytest -p tests.support.lanes.plugin
# It has a lane of its own, because each process that collects it makes all its requests.
SCHEMA := tests/sweeps/test_schema.py
# One line of progress. Times and figures go to files that are named after the target.
LANE = $(PYTEST) --no-header -o console_output_style=classic $(PLUGINS) --lane=test-output/$@ --ignore=$(SCHEMA)

.DEFAULT_GOAL := help
.PHONY: help install run test test-ci test-deep test-tools prerequisites lint types unit smoke process nodes browser released
.PHONY: schema wheel-test deep deep-nodes deep-browser fresh package-test wheels wheels-test full sim mutants soak fuzz
.PHONY: all-released bench bench-team bench-sizing bench-released bench-peers trace times reference catalogs pins deb clients clean

help:
	@echo "make install         builds raft-chat into the virtual environment $(VENV)"
	@echo "make run             one node on http://127.0.0.1:12380, data in ./raft-chat-1"
	@echo
	@echo "make test            lint, types, quick tests, and a dozen with real nodes"
	@echo "make test-ci         that, and real nodes, a browser, an upgrade and a wheel"
	@echo "make test-deep       the long tests; run them after a change to the engine"
	@echo "make lint types      ruff and ESLint; mypy and tsc"
	@echo "make unit            the quick tests without real nodes"
	@echo "make process         the ordinary tests with real nodes and a browser"
	@echo "make sim             fresh simulator seeds for a minute (or SEEDS=1000)"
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
	@echo "make deb             dist/: the package for this Debian or Ubuntu"
	@echo "make clients         dist/: the Python client's wheel, and the npm package"
	@echo "make wheels          dist/: x86-64 and aarch64 (PYTHONS=\"python3.11 …\")"
	@echo "make wheels-test     both, and docs/deploy.md, in empty systems, as root"
	@echo "make catalogs        extracts the texts, and lists those without a translation"
	@echo "make reference       docs/reference/, from the descriptions in the code"
	@echo "make pins            constraints.txt, with the newest allowed versions"
	@echo "make clean           removes what was built, and no node's data"

# Its paths are written into it: a clone that was moved, or copied with it, gets a new one.
CREATED_IN := $(file < $(VENV)/.created)
ifneq ($(CREATED_IN),)
ifneq ($(CREATED_IN),$(CURDIR))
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
extra = file["project"]["dependencies"] + file["project"]["optional-dependencies"]["$(1)"]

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

node_modules/.installed: package.json package-lock.json | prerequisites
	@command -v npm >/dev/null || { echo "The checks of the web client need Node.js 18.18 or later, with npm." >&2; exit 1; }
	@echo "installing ESLint and tsc"
	@npm ci --ignore-scripts --no-audit --no-fund --loglevel=error >/dev/null
	@touch $@

install: $(VENV)/.created
	@$(MAKE) -s -j2 $(VENV)/.installed

run: install
	@echo "starting on http://127.0.0.1:12380 (Ctrl-C ends it)"
	@exec $(BIN)/raft-chat --id 1 --cluster http://127.0.0.1:12379 --port 12380

lint: $(TOOLS)
	$(BIN)/ruff check
	$(BIN)/ruff format --check
	node_modules/.bin/eslint
	$(BIN)/python scripts/catalogs.py check

types: $(TOOLS)
	$(BIN)/mypy
	$(BIN)/python scripts/js_types.py

# Without a line for each compiled module, the first `make test` fits on a screen too.
test-tools: $(VENV)/.created
	@$(MAKE) -s -j3 QUIET=1 $(VENV)/.compiled $(VENV)/.packages-test node_modules/.installed
	@$(MAKE) -s $(TOOLS)

# What anybody runs before a commit. The simulator has no real timers, so it takes the time that the tests leave idle.
test: test-tools
	@$(LANES) --spare "sim SEEDS=$(SEEDS_QUICK) PLAIN=1" "-j2 -O lint types" unit smoke $(MORE_LANES)

# What a change must pass. It asks only whether the code is right: seeds and versions are fixed, and speed is left to
# `make bench`.
test-ci: SEEDS_QUICK := $(SEEDS_CI)
test-ci: MORE_LANES := "-j2 -O schema wheel-test released" nodes browser
test-ci: test

# The tests that take long or need more programs. With FRESH set, tests draw new seeds and builds take the newest tools.
test-deep: $(TOOLS) prerequisites
	@sh scripts/prerequisites deep
	@FRESH=1 $(LANES) "-j2 -O sim SEEDS=$(SEEDS_DEEP) deep package-test" "-j2 -O sim fresh" deep-nodes deep-browser

prerequisites:
	@sh scripts/prerequisites test

unit: $(TOOLS)
	@$(LANE) -n $(MORE_WORKERS) --dist worksteal -m "not process and not packaging and not deep"

smoke: $(VENV)/.installed-test
	@$(LANE) -n $(WORKERS) --dist worksteal -m smoke

process: smoke schema nodes browser

schema: $(VENV)/.installed-test
	@$(LANE) -p schemathesis $(SCHEMA)

nodes: released
	@$(LANE) --fork-nodes -n $(MOST_WORKERS) --dist worksteal -m "process and not browser and not smoke and not deep"

# Not beside tests that make networks: Chromium aborts its requests whenever the machine gains or loses an address.
browser: $(TOOLS)
	@$(LANE) --fork-nodes -n $(WORKERS) --dist worksteal -m "browser and not smoke and not deep"

# The releases that tests run. A test would build them too, but on a busy machine that uses up its timeout.
released: $(VENV)/.installed-test
	@$(BIN)/python -c 'from tests.support.released import LATEST, THIRD; LATEST.build(); THIRD.build()'

all-released: $(VENV)/.installed-test
	@$(BIN)/python -c 'from tests.support.released import RELEASES; [release.build() for release in RELEASES]'

wheel-test: $(VENV)/.installed-test
	@$(LANE) -m "packaging and not deep and not wheels"

deep: $(VENV)/.installed-test
	@$(LANE) -n $(WORKERS) --dist worksteal -m "deep and not process and not packaging"

deep-nodes: all-released
	@$(LANE) -n $(MORE_WORKERS) --dist worksteal -m "deep and process and not browser"

deep-browser: $(TOOLS) all-released
	@$(LANE) -n $(WORKERS) --dist worksteal -m "browser and deep"

fresh: $(VENV)/.installed-test
	@FRESH=1 $(LANE) -m "hypothesis and not process and not deep"

package-test: $(TOOLS)
	@sh scripts/prerequisites package
	@FRESH=1 $(LANE) -n $(WORKERS) --dist worksteal -m "packaging and deep"

wheels: $(VENV)/.installed-wheels
	$(BIN)/python scripts/wheels.py $(PYTHONS)

clients:
	@$(PYTHON) scripts/client_packages.py

deb: $(VENV)/.created
	@sh scripts/prerequisites deb
	@$(BIN)/python scripts/deb.py $(DEB_ARGS)

wheels-test: wheels deb $(VENV)/.installed-test
	@sh scripts/prerequisites wheels
	@$(LANE) -m "packaging and wheels"

full: $(VENV)/.installed-test
	@sh scripts/prerequisites test
	@$(BIN)/python -m tests.full $(FULL)

$(SIM)/.compiled: $(VENV)/.installed-test $(shell find src -name "*.py") tests/sim/compiled.py
	$(BIN)/python -m tests.sim.compiled $(SIM)
	@touch $@

# Nice, because it runs beside tests that wait for timers.
sim: $(VENV)/.installed-test $(if $(SEEDS),$(if $(PLAIN),,$(SIM)/.compiled))
	@$(if $(SEEDS),$(if $(PLAIN),,PYTHONPATH=$(SIM))) nice $(BIN)/python -m tests.sim \
		$(if $(SEEDS),--seeds $(SEEDS)) --counters test-output/sim-$(or $(SEEDS),fresh).counters.txt $(SIM_ARGS)

times: $(VENV)/.installed-test
	@$(BIN)/python -m tests.support.lanes $(TIMES_ARGS)

mutants: $(VENV)/.installed-test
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

catalogs: $(TOOLS)
	$(BIN)/python scripts/catalogs.py update
	$(BIN)/python scripts/catalogs.py missing

reference: $(VENV)/.installed
	$(BIN)/python scripts/reference.py
	$(BIN)/python scripts/protocol_types.py

clean:
	rm -rf $(VENV) node_modules build dist test-output .pytest_cache .mypy_cache .ruff_cache .hypothesis .benchmarks
	rm -rf src/*.egg-info src/raftchat/_log.c
	find src -name "*.so" -delete
	find src tests bench -name __pycache__ -type d -prune -exec rm -rf {} +
