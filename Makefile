# The commands of the README. Each sets up what it needs in .venv by itself.
VENV := .venv
BIN := $(VENV)/bin
PYTEST := $(BIN)/python -m pytest
# Test files run side by side (tests/plugins/tiers.py).
SIDE_BY_SIDE := -n auto --dist loadfile --no-loadscope-reorder
# Tests start hundreds of processes: with this set, as in many containers, each would compile all sources again.
unexport PYTHONDONTWRITEBYTECODE
C_SOURCES := $(shell find examples firmware -name '*.[ch]' -o -name '*.[ch]pp' 2>/dev/null | sort)

# A rule with a ## comment is listed in the help, and is phony.
RULES := Makefile $(wildcard tests/campaigns.mk)
.PHONY: $(shell sed -n 's/^\([a-z-]*\):.* [\#][\#] .*/\1/p' $(RULES))
LIST := awk -F ':.* [\#][\#] ' '/^[a-z-]+:.* [\#][\#] / { printf "  make %-20s %s\n", $$1, $$2 }'

# The first target, so `make` alone changes nothing.
help: ## List these targets
	@$(LIST) Makefile

help-campaigns: ## List the long test campaigns
	@$(LIST) tests/campaigns.mk

deps: ## Install the system packages of the full test suite (the only target that does)
	@scripts/deps.sh

venv: $(VENV)/.python ## Install the commands and kubectl in .venv

$(VENV)/.python: pyproject.toml constraints.txt scripts/venv.sh
	@scripts/venv.sh demo boards cmake python
	@touch $@ $(VENV)/.demo

$(VENV)/.demo: pyproject.toml constraints.txt scripts/venv.sh
	@scripts/venv.sh demo boards cmake $(if $(shell command -v g++ 2>/dev/null),,pods)
	@touch $@

$(VENV)/.test: pyproject.toml constraints.txt scripts/venv.sh
	@scripts/venv.sh demo boards kairon test
	@touch $@ $(VENV)/.demo $(VENV)/.python

$(VENV)/.bench: $(VENV)/.test scripts/wasm3.sh
	@scripts/wasm3.sh
	@touch $@

demo: $(VENV)/.demo ## Migrate a pod, generate firmware and test its core; FIRMWARE=1 adds a whole firmware node
	@$(BIN)/python examples/demo.py $(if $(STATE),--state "$(STATE)") $(if $(KEEP),--keep) $(if $(filter-out 0,$(FIRMWARE)),--firmware)

fleet-demo: $(VENV)/.demo ## Join two sites to upstream Kubernetes; needs make deps
	@$(BIN)/python examples/fleet_demo.py

kairon-demo: $(VENV)/.vms ## Live-migrate a Linux VM under load; needs make deps
	@$(BIN)/python examples/vm_demo.py

$(VENV)/.vms: pyproject.toml constraints.txt scripts/venv.sh
	@scripts/venv.sh demo boards kairon
	@touch $@

check: lint ## Run lint and the quick unit tests of what you edited; ARGS=tests/unit runs all
	KUBE32_QUICK=1 $(PYTEST) $(SIDE_BY_SIDE) --tier=fast,medium $(shell $(BIN)/python -m tests.edited) $(ARGS)

test: $(VENV)/.test ## Run the fast test tier; ARGS="tests/e2e -k moves" selects any others
	$(PYTEST) $(SIDE_BY_SIDE) --default-tier=fast $(ARGS)

test-slow: $(VENV)/.test ## Run the medium and slow test tiers
	$(PYTEST) $(SIDE_BY_SIDE) --default-tier=medium,slow --cpu-time $(ARGS)

test-nightly: $(VENV)/.test ## Run the costly tests; SHARE=3/10 selects the third of ten parts
	$(PYTEST) $(SIDE_BY_SIDE) --default-tier=nightly --cpu-time $(if $(SHARE),--share=$(SHARE)) $(ARGS)

test-ci: $(VENV)/.test ## Run CI's selection of the other tiers; takes BUDGET and CHANGE_BUDGET (CPU seconds), ROTATION and BASE
	$(PYTEST) $(SIDE_BY_SIDE) --default-tier=medium,slow,nightly --cpu-time --budget=$(or $(BUDGET),2400) \
		--change-budget=$(or $(CHANGE_BUDGET),0) --rotation=$(or $(ROTATION),0) --changed-since="$(BASE)" $(ARGS)

test-all: $(VENV)/.test ## Run all test tiers
	$(PYTEST) $(SIDE_BY_SIDE) --cpu-time $(ARGS)

windows: $(VENV)/.test ## Test the installed wheel with a Windows Python under Wine; needs make deps and micromamba
	$(PYTEST) --tier=nightly tests/portability $(ARGS)

conformance: $(VENV)/.test ## Compare the firmware's control plane with the simulator; ARGS="--only migration"
	@mkdir -p build
	$(BIN)/python scripts/conformance.py --junit build/conformance.xml $(ARGS)

conformance-faults: $(VENV)/.test ## The same for the fault matrix; SEED selects four of its cells
	@mkdir -p build
	$(BIN)/python scripts/conformance_faults.py --junit build/conformance-faults.xml $(if $(SEED),--fault-seed $(SEED)) $(ARGS)

conformance-chip: $(VENV)/.demo ## Conformance with a chip image in Espressif's QEMU (BOARD)
	@mkdir -p build
	$(BIN)/python scripts/conformance_chip.py $(or $(BOARD),devkit) --junit build/conformance-chip.xml $(ARGS)

sanitize-units: $(VENV)/.test ## Run the C++ unit tests under ASan and UBSan
	$(BIN)/kube32-build build --variant sanitize --target k32tests
	build/native-sanitize/k32tests

bench: $(VENV)/.bench ## Run the benchmarks; ARGS selects one
	@$(BIN)/python -m bench $(ARGS)

compare: $(VENV)/.test ## Benchmark this tree against the commit REV
	@$(BIN)/python -m bench compare "$(REV)" $(ARGS)

firmware: $(VENV)/.test ## Build the firmware for this machine and for an emulated Xtensa
	$(BIN)/kube32-build build --board native
	$(BIN)/kube32-build build --board qemu-xtensa
	$(BIN)/kube32-build size

firmware-boards: $(VENV)/.test ## Build the firmware for this machine with the heap of each board that tests use
	$(BIN)/kube32-build build --board devkit --target k32node
	$(BIN)/kube32-build build --board cardputer --target k32node

firmware-compilers: $(VENV)/.test ## Compile the portable firmware with ESP-IDF's flags under GCC 14.2 and 16; needs make deps
	$(BIN)/python scripts/compilers.py $(ARGS)

docs: $(VENV)/.docs ## Build the manual as a searchable site in build/site, or in SITE
	$(BIN)/python scripts/docs_site.py $(if $(SITE),"$(SITE)")

$(VENV)/.docs: pyproject.toml constraints.txt scripts/venv.sh
	@scripts/venv.sh docs
	@touch $@

release: $(VENV)/.python ## Build the wheel, container image and checksums in build/release
	$(BIN)/kube32-build release

# For `make check`, the linters that work file by file read only the edited files.
IS_QUICK := $(if $(filter lint,$(MAKECMDGOALS)),,$(filter check,$(MAKECMDGOALS)))
EDITED = $(if $(IS_QUICK),$(shell $(BIN)/python -m tests.edited --files))
FORMATTED = $(filter $(or $(EDITED),%),$(C_SOURCES))

lint: $(VENV)/.test ## Check formatting, style and types
	$(BIN)/kube32-build render types --check
	$(BIN)/ruff check .
	$(BIN)/ruff format --check .
	$(BIN)/mypy
	$(if $(IS_QUICK),,$(BIN)/python scripts/lint_platforms.py)
	$(BIN)/python scripts/lint_wording.py $(EDITED)
	$(BIN)/python scripts/lint_new_files.py $(if $(STRICT),--strict) --among $(EDITED)
	$(if $(FORMATTED),@$(BIN)/clang-format --dry-run -Werror $(FORMATTED))

format: $(VENV)/.test ## Format the sources and regenerate the contract's type stubs
	$(BIN)/kube32-build render types
	$(BIN)/ruff check --fix .
	$(BIN)/ruff format .
	$(if $(C_SOURCES),@$(BIN)/clang-format -i $(C_SOURCES))

examples: $(VENV)/.test ## Compile the pods in examples/
	$(BIN)/python examples/build.py

clean: ## Delete .venv and all build output, unless a cluster runs from them
	@if [ -x $(BIN)/python ]; then $(BIN)/python scripts/running.py; fi
	rm -rf build $(VENV) .mypy_cache .pytest_cache .ruff_cache .hypothesis *.egg-info host/*.egg-info
	find . -name __pycache__ -type d -prune -exec rm -rf {} +

-include tests/campaigns.mk
