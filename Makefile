# GNU make. `make` alone lists the targets; PYTHON names the interpreter the virtual environment is made from.
PYTHON ?= python3
export PYTHON
# Many images set it: then each process of each node would compile the sources anew.
unexport PYTHONDONTWRITEBYTECODE
# Tests talk to nodes on this machine, whatever proxy leads to the web.
export no_proxy := 127.0.0.1,localhost,::1,$(or $(no_proxy),$(NO_PROXY))

VENV := .venv
BIN := $(VENV)/bin
SOURCES := pyproject.toml setup.py $(shell find src -name "*.pyx" -o -name "*.pxd")
TOOLS := $(VENV)/.installed-test node_modules/.installed
WORKERS ?= 2
# For the lanes whose tests wait about as much as they compute.
MORE_WORKERS = $(shell expr $(WORKERS) \* 3 / 2)
# Many seeds are run with the code under test compiled: that takes some minutes once, and half as long for each seed.
SIM := build/sim
QUICK_SEEDS := 100
DEEP_SEEDS := 2000
PYTEST := $(BIN)/python -m pytest -q -ra --durations=10
# Its requests are made while it is collected, for seconds: only by the lane that sends them.
NO_SCHEMA := --ignore=tests/faults/test_schema.py

.DEFAULT_GOAL := help
.PHONY: wheels wheels-test help install run test test-deep prerequisites lint types unit smoke deep package-test process beside browser calm alone full bench bench-peers sim mutants soak clean bench-released trace reference

help:
	@echo "make install      virtual environment in $(VENV) with raft-chat built into it"
	@echo "make run          one node with its web client on http://127.0.0.1:12380, data in ./raft-chat-1"
	@echo "make test         lint, types, quick tests, and a dozen with real nodes"
	@echo "make test-deep    all other tests: 30 to 45 minutes on two cores"
	@echo "make unit         quick tests without real nodes;   make process: those with real nodes and a browser"
	@echo "make package-test each way to install it, and a worker's tests on the oldest and newest versions of what it needs"
	@echo "make wheels       dist/: wheels for x86-64 and aarch64, glibc 2.28 (PYTHONS=\"python3.11 python3.13\")"
	@echo "make wheels-test  those wheels in empty systems and under qemu, and docs/deploy.md on four servers (as root)"
	@echo "make full         what the tests do at a reduced size, at its full size: takes hours (FULL=\"walk logins\": only these)"
	@echo "make sim          the simulator on fresh seeds for a minute (SEEDS=…, SIM_ARGS=…)"
	@echo "make mutants      planted bugs: how many of the simulator's seeds find each"
	@echo "make soak         real nodes, one fault after the other, with a report and a plot (MINUTES=60)"
	@echo "make bench        benchmarks, as one table;   make bench-peers: beside etcd and NATS JetStream"
	@echo "make bench-released   this program beside the released one, in alternation;   make trace: a batch of posts and removals, step by step"
	@echo "make lint types   ruff and ESLint; mypy and tsc"
	@echo "make reference    docs/reference.md, from the descriptions in the code"
	@echo "make clean        remove what was built (no node's data)"

# Its paths are written into it: a clone that was moved, or copied with it, gets a new one.
CREATED_IN := $(file < $(VENV)/.created)
ifneq ($(CREATED_IN),)
ifneq ($(CREATED_IN),$(CURDIR))
.PHONY: $(VENV)/.created
endif
endif

$(VENV)/.created:
	@sh scripts/prerequisites build
	@$(PYTHON) -m venv --clear $(VENV) || { \
		echo "Where there are no symbolic links, name another place: make VENV=/path/to/environment …" >&2; exit 1; }
	@pwd -P >$@

$(VENV)/.installed: $(VENV)/.created $(SOURCES)
	$(BIN)/pip install -q --disable-pip-version-check -e .
	@touch $@

# An optional dependency of pyproject.toml: with `-e .[test]`, all would be compiled once more.
$(VENV)/.installed-%: $(VENV)/.installed
	@$(BIN)/python -c 'import tomllib; project = tomllib.load(open("pyproject.toml", "rb"))["project"]; \
		print(*project["dependencies"], *project["optional-dependencies"]["$*"], sep="\n")' >$(VENV)/$*.txt
	$(BIN)/pip install -q --disable-pip-version-check --no-compile -r $(VENV)/$*.txt
	@touch $@

node_modules/.installed: package.json package-lock.json | prerequisites
	@command -v npm >/dev/null || { echo "The checks of the web client need Node.js 18.18 or later, with npm." >&2; exit 1; }
	npm ci --ignore-scripts --no-audit --no-fund --loglevel=error
	@touch $@

install: $(VENV)/.installed

run: $(VENV)/.installed
	@echo "starting on http://127.0.0.1:12380 (Ctrl-C ends it)"
	@exec $(BIN)/raft-chat --id 1 --cluster http://127.0.0.1:12379 --port 12380

lint: $(TOOLS)
	$(BIN)/ruff check
	$(BIN)/ruff format --check
	node_modules/.bin/eslint

types: $(TOOLS)
	$(BIN)/mypy
	$(BIN)/python scripts/js_types.py

# The quick tests leave half a core idle. MEANWHILE names a target to make with it.
UNIT_STEP = $(if $(MEANWHILE),"-k -j2 -O unit $(MEANWHILE)",unit)

# What anybody runs before a commit. All steps run, whatever becomes of one, and each can fail the target.
test: $(VENV)/.created
	@$(MAKE) --no-print-directory -j2 $(TOOLS)
	@$(call steps,"-k -j3 -O lint types sim SEEDS=$(QUICK_SEEDS) PLAIN=1" $(UNIT_STEP) smoke)

# The rest, some of which finds what nothing else does: nothing lands without it. Lanes of tests come one after the
# other: what only computes shares both cores, and so does most of what starts real nodes and browsers; what measures
# time has the machine for itself, or, where it waits most of the time, with one other such.
test-deep: $(VENV)/.installed-test prerequisites
	@$(call steps,"-k -j2 -O sim deep package-test SEEDS=$(DEEP_SEEDS)" beside browser calm alone)

define steps
failed=; for step in $(1); do \
	$(MAKE) --no-print-directory $$step || failed="$$failed, $${step##*-O }"; \
done; [ -z "$$failed" ] || { echo "failed:$${failed#,}"; exit 1; }
endef

prerequisites:
	@sh scripts/prerequisites test

unit: $(TOOLS)
	$(PYTEST) -n $(MORE_WORKERS) --dist worksteal -m "not process and not packaging and not deep" $(NO_SCHEMA)

smoke: $(VENV)/.installed-test
	$(PYTEST) -n $(WORKERS) --dist worksteal -m smoke

deep: $(VENV)/.installed-test
	$(PYTEST) -n $(WORKERS) --dist worksteal -m "deep and not process"

process: smoke beside browser calm alone

beside: $(VENV)/.installed-test
	$(PYTEST) -n $(MORE_WORKERS) --dist worksteal -m "process and not browser and not alone and not calm and not smoke"

# Not beside tests that make networks: Chromium aborts its requests whenever the machine gains or loses an address.
browser: $(TOOLS)
	$(PYTEST) -n $(WORKERS) --dist worksteal -m "browser and not alone and not smoke"

calm: $(VENV)/.installed-test
	$(PYTEST) -n $(WORKERS) --dist worksteal -m "calm and not browser and not smoke"

alone: $(VENV)/.installed-test
	$(PYTEST) -m "alone and not smoke"

package-test: $(VENV)/.installed-test
	@sh scripts/prerequisites package
	$(PYTEST) -n $(WORKERS) --dist worksteal -m "packaging and not wheels"

wheels: $(VENV)/.installed-wheels
	$(BIN)/python scripts/wheels.py $(PYTHONS)

wheels-test: wheels $(VENV)/.installed-test
	@sh scripts/prerequisites wheels
	$(PYTEST) -m "packaging and wheels"

full: $(VENV)/.installed-test
	@sh scripts/prerequisites test
	@$(BIN)/python -m tests.full $(FULL)

$(SIM)/.compiled: $(VENV)/.installed-test $(shell find src -name "*.py") tests/sim/compiled.py
	$(BIN)/python -m tests.sim.compiled $(SIM)
	@touch $@

# Nice, because it runs beside tests that wait for timers.
sim: $(VENV)/.installed-test $(if $(SEEDS),$(if $(PLAIN),,$(SIM)/.compiled))
	$(if $(SEEDS),$(if $(PLAIN),,PYTHONPATH=$(SIM))) nice $(BIN)/python -m tests.sim $(if $(SEEDS),--seeds $(SEEDS)) $(SIM_ARGS)

mutants: $(VENV)/.installed-test
	$(BIN)/python -m tests.sim --mutants $(SIM_ARGS)

soak: $(VENV)/.installed-test $(VENV)/.installed-soak
	@sh scripts/prerequisites test
	$(BIN)/python -m tests.soak --minutes $(or $(MINUTES),10) $(SOAK_ARGS)

bench: $(VENV)/.installed-test $(VENV)/.installed-bench
	@sh scripts/prerequisites bench
	@mkdir -p build
	$(PYTEST) bench --ignore=bench/bench_released.py --benchmark-only --benchmark-quiet --benchmark-json=build/bench.json
	@$(BIN)/python -m bench.report build/bench.json
	@$(BIN)/python -m bench.bench_files

bench-released: $(VENV)/.installed-test
	@scripts/prerequisites bench
	$(PYTEST) -s bench/bench_released.py --benchmark-only --benchmark-quiet

trace: $(VENV)/.installed-test
	@scripts/prerequisites bench
	@$(BIN)/python -m bench.trace $(TRACE_ARGS)
	@$(BIN)/python -m bench.trace.removal

bench-peers: $(VENV)/.installed-test
	@sh scripts/prerequisites bench
	@$(BIN)/python -m bench.peers.run

reference: $(VENV)/.installed
	$(BIN)/python scripts/reference.py

clean:
	rm -rf $(VENV) node_modules build dist test-output .pytest_cache .mypy_cache .ruff_cache .hypothesis .benchmarks
	rm -rf src/*.egg-info src/raftchat/_log.c src/raftchat/*.so src/raftchat/*/*.so
	find src tests bench -name __pycache__ -type d -prune -exec rm -rf {} +
