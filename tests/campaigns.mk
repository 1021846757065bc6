# Long test campaigns, included by the Makefile. CI runs only short versions of them.
# A rule with a ## comment is listed by `make help-campaigns`, and is phony.

# Long campaigns have no per-test timeout.
chaos chaos-outputs scenarios moves load powercut workday tiny large-modules soak device-soak kill fuzz admission differential kairon-chaos: export PYTEST_TIMEOUT = 0

CHAOS = KUBE32_CHAOS_SECONDS=$(or $(SECONDS),300) KUBE32_CHAOS_PACE=$(PACE) KUBE32_CHAOS_CLOCK=$(CLOCK) KUBE32_CHAOS_SEED=$(or $(SEED),$(shell date +%s))
chaos: $(VENV)/.test ## Migrations and recovery under random faults (N, SEED, BOARD, CONTROL_PLANE, SECONDS, PACE, CLOCK)
ifeq ($(CONTROL_PLANE),firmware)
	$(CHAOS) $(PYTEST) tests/e2e/chaos/test_devkit.py -s $(ARGS)
else ifeq ($(CONTROL_PLANE),simulator)
	$(CHAOS) $(PYTEST) tests/e2e/chaos/test_convergence.py -k "after_faults and simulator" -s $(ARGS)
else ifneq ($(CONTROL_PLANE),)
	$(error CONTROL_PLANE=$(CONTROL_PLANE): give simulator or firmware)
else
	$(if $(BOARD),$(BIN)/kube32-build build --target k32node)
	KUBE32_NODE_PROGRAM=$(if $(BOARD),build/native/k32node) KUBE32_CHAOS_MOVES=$(or $(N),100) KUBE32_CHAOS_SEED=$(or $(SEED),$(shell date +%s)) $(PYTEST) tests/e2e/migration/test_chaos.py -s
endif

chaos-outputs: $(VENV)/.test ## Switches under random faults, against a model of their pins (SECONDS, SEED, CONTROL_PLANE, FAULTS; root)
	$(CHAOS) KUBE32_CHAOS_FAULTS="$(FAULTS)" KUBE32_CONTROL_PLANE=$(CONTROL_PLANE) $(PYTEST) tests/e2e/chaos/outputs -s $(ARGS)

scenarios: $(VENV)/.test ## Generated rules, commands and faults, judged by the recorded pin changes (N, SEED, CONTROL_PLANE, JOBS)
	KUBE32_SCENARIOS=$(or $(N),520) KUBE32_SCENARIOS_SEED=$(or $(SEED),$(shell date +%s)) KUBE32_CONTROL_PLANE=$(CONTROL_PLANE) \
		$(PYTEST) -n $(or $(JOBS),4) -rP tests/e2e/chaos/scenarios $(ARGS)

moves: $(VENV)/.test ## Requests at a steady rate while a Service's only pod migrates (N, RATE)
	KUBE32_STEADY_MOVES=$(or $(N),20) KUBE32_STEADY_DRAINS=3 KUBE32_STEADY_RATE=$(or $(RATE),200) $(PYTEST) tests/e2e/migration/test_no_failed_request.py -s

MIXED := moves move_verb freeze busy_moves hand_over drain restores
mixed: $(VENV)/.test ## The migration tests, with the firmware as every second worker
	$(BIN)/kube32-build build --target k32node
	KUBE32_NODE_PROGRAM=build/native/k32node $(PYTEST) $(SIDE_BY_SIDE) $(or $(ARGS),$(MIXED:%=tests/e2e/migration/test_%.py) tests/e2e/cluster/test_processes.py tests/e2e/durability/test_journal_moves.py)

test-control-plane: $(VENV)/.test ## The migration and workload tests, with the firmware as control plane
	KUBE32_CONTROL_PLANE=firmware $(PYTEST) $(SIDE_BY_SIDE) $(or $(ARGS),tests/e2e/migration tests/e2e/pods/test_workloads.py)

templates: $(VENV)/.test ## Every project template in every language, from an installed wheel
	KUBE32_ALL_TEMPLATES=1 $(PYTEST) tests/e2e/cli/test_installed.py tests/e2e/cli/test_wrappers.py tests/e2e/cli/test_small_boards.py -k "a_template or test_wrappers or small_boards" $(ARGS)

projects: $(VENV)/.test ## The five projects without code, on the simulator and on one devkit in its counted heap
	$(PYTEST) tests/e2e/cli/test_example_projects.py $(ARGS)

load: $(VENV)/.test ## API load with watchers (SECONDS)
	KUBE32_LOAD_SECONDS=$(or $(SECONDS),60) $(PYTEST) tests/e2e/api/test_load.py

model: $(VENV)/.test ## Model-check the migration protocol; ARGS="--without keep" drops a rule
	$(BIN)/python -m tests.model $(or $(ARGS),--deaths 2)

powercut: $(VENV)/.test ## Power cuts in both journal implementations (N, SEED)
	KUBE32_POWERCUT_POINTS=$(or $(N),1000000) KUBE32_POWERCUT_SEED=$(or $(SEED),$(shell date +%s)) \
		$(PYTEST) tests/powercut -s

powercut-cluster: $(VENV)/.test ## A power cut in every flash operation of the firmware's control plane
	KUBE32_EVERY_POWER_CUT=1 $(PYTEST) tests/e2e/control_plane/test_power_cuts.py -s --timeout 0

wear: $(VENV)/.test ## Flash erases of an idle cluster (SECONDS)
	KUBE32_WEAR_SECONDS=$(or $(SECONDS),1830) $(PYTEST) tests/e2e/control_plane/test_storage.py -k ten_years -s --timeout 0

workday: $(VENV)/.test ## Soak test of the core in a Cardputer's heap (ROUNDS, SEED)
	KUBE32_WORKDAY_ROUNDS=$(or $(ROUNDS),5000000) KUBE32_WORKDAY_SEED=$(or $(SEED),$(shell date +%s)) \
		$(PYTEST) tests/contract/test_board_heap.py -k day -s

soak: $(VENV)/.test ## Soak test of the control plane at its limits, in a devkit's heap (SECONDS)
	KUBE32_SOAK_SECONDS=$(or $(SECONDS),1200) $(PYTEST) tests/e2e/control_plane/test_soak.py -s

device-soak: $(VENV)/.test ## Soak test of the control plane with twenty Devices, in a devkit's heap (SECONDS)
	KUBE32_SOAK_SECONDS=$(or $(SECONDS),1200) $(PYTEST) tests/e2e/control_plane/test_device_soak.py -s

tiny: $(VENV)/.test ## Soak test of k32node in a Cardputer's heap (SECONDS, SEED)
	KUBE32_TINY_SECONDS=$(or $(SECONDS),1200) KUBE32_TINY_SEED=$(or $(SEED),$(shell date +%s)) \
		$(PYTEST) tests/e2e/boards/test_tiny.py -s

full-board: $(VENV)/.test ## Deploys, migrations and power cuts on a full Cardputer (N, SEED)
	KUBE32_FULL_DEPLOYS=$(or $(N),200) KUBE32_FULL_SEED=$(or $(SEED),$(shell date +%s)) \
		$(PYTEST) tests/e2e/boards/test_full_board.py --timeout 7200 -rP $(ARGS)

large-modules: $(VENV)/.test ## Deploys of large modules and power cuts, in a Cardputer's heap and flash (N, SEED)
	KUBE32_LARGE_DEPLOYS=$(or $(N),200) KUBE32_LARGE_SEED=$(or $(SEED),$(shell date +%s)) \
		$(PYTEST) tests/e2e/boards/test_large_modules.py $(ARGS)

SANITIZED := board board_services mixed
sanitize: sanitize-units ## Unit tests under ASan, UBSan and TSan, and board tests with a sanitized k32node
	$(BIN)/kube32-build build --variant fuzz --target k32node
	KUBE32_NODE_PROGRAM=build/native-fuzz/k32node $(PYTEST) $(or $(ARGS),$(SANITIZED:%=tests/e2e/boards/test_%.py))
	$(BIN)/kube32-build build --variant threads --target k32tests
	build/native-threads/k32tests

includes: $(VENV)/.test ## Compile each firmware file alone, to find missing includes
	$(BIN)/kube32-build build --variant alone

kill: $(VENV)/.test ## Kill a control plane under concurrent writers (N, SEED)
	KUBE32_KILLS=$(or $(N),500) KUBE32_KILL_SEED=$(or $(SEED),$(shell date +%s)) $(PYTEST) tests/e2e/durability/test_journal_kill.py -s

conformance-coverage: $(VENV)/.test ## The firmware lines that the conformance scenarios execute (ARGS)
	$(BIN)/python scripts/conformance_coverage.py $(ARGS)

conformance-mutants: $(VENV)/.test ## How many firmware mutants the conformance scenarios report (N, SEED, ARGS)
	$(BIN)/python scripts/conformance_mutants.py --count $(or $(N),100) --seed $(or $(SEED),1) $(ARGS)

admission: $(VENV)/.test ## Generated objects and request sequences against both API servers (N, SEED)
	KUBE32_ADMISSION_ROUNDS=$(or $(N),300) KUBE32_ADMISSION_SEED=$(or $(SEED),1) $(PYTEST) tests/contract/admission $(ARGS)

differential: $(VENV)/.test ## The interpreter against wasmtime, on generated and compiled programs (N, SEED, INPUTS)
	KUBE32_DIFFERENTIAL_PROGRAMS=$(or $(N),200000) KUBE32_DIFFERENTIAL_SEED=$(or $(SEED),0) \
		KUBE32_DIFFERENTIAL_INPUTS=$(or $(INPUTS),20) $(PYTEST) $(SIDE_BY_SIDE) tests/contract/differential $(ARGS)

fuzz: $(VENV)/.test ## Property tests with new seeds, and libFuzzer (N, TIME)
	KUBE32_FUZZ_EXAMPLES=$(or $(N),20000) $(PYTEST) --hypothesis-profile=search \
		tests/unit/formats/test_k32l.py tests/contract/test_interpreter.py
	$(PYTEST) --hypothesis-profile=search $(SIDE_BY_SIDE) -m hypothesis tests/unit
	KUBE32_FUZZ_SECONDS=$(or $(TIME),600) $(PYTEST) tests/fuzz -s

rules: $(VENV)/.test ## The invariants of rules on generated cases, and libFuzzer on its input (N, SEED, TIME)
	KUBE32_RULES_CASES=$(or $(N),100000) KUBE32_RULES_SEED=$(or $(SEED),$(shell date +%s)) KUBE32_FUZZ_SECONDS=$(or $(TIME),600) \
		$(PYTEST) tests/unit/rules/test_invariants.py tests/fuzz/test_rules_fuzz.py -s --timeout 0

home-assistant: $(VENV)/.test ## Devices in the real Home Assistant, which it installs; needs micromamba
	KUBE32_HOME_ASSISTANT="$(HOME_ASSISTANT)" $(PYTEST) tests/home_assistant $(ARGS)

fleet-outage: $(VENV)/.test ## A fleet site without its uplink for ten minutes
	KUBE32_OUTAGE_SECONDS=600 $(PYTEST) tests/fleet/test_outages.py

kairon-chaos: $(VENV)/.test ## Migrations of simulated VMs with random crashes (N, SEED)
	KAIRON_CHAOS_RUNS=$(or $(N),200) KAIRON_CHAOS_SEED=$(or $(SEED),$(shell date +%s)) \
		$(PYTEST) -n auto tests/unit/kairon/test_live_chaos.py

kairon-deaths: $(VENV)/.test ## VM migrations on QEMU, with a crash at each commit point
	KAIRON_QEMU=require $(PYTEST) tests/kairon/test_deaths.py $(ARGS)

kairon-durability: $(VENV)/.test ## A guest's writes through N live migrations, stop, halt and cold migration
	KAIRON_QEMU=require KAIRON_MIGRATIONS=$(or $(N),200) PYTEST_TIMEOUT=0 \
		$(PYTEST) -s tests/kairon/test_durability.py $(ARGS)

kairon-cloud-image: $(VENV)/.test ## Debian with cloud-init through snapshots and live migrations (root)
	$(PYTEST) tests/kairon/network/test_cloud_image.py $(ARGS)

kairon-pairs: $(VENV)/.test ## Every pair of overlapping operations on a VM that writes numbered records (SEED; root)
	KAIRON_QEMU=require KAIRON_ALL_PAIRS=1 KAIRON_PAIRS_SEED=$(or $(SEED),$(shell date +%s)) \
		$(PYTEST) -s tests/kairon/test_pairs.py $(ARGS)

kairon-host: $(VENV)/.test ## PCI passthrough, cgroups, huge pages and block devices on an emulated Debian host (root)
	KAIRON_QEMU=require $(PYTEST) tests/kairon/host $(ARGS)

kairon-kvm: $(VENV)/.test ## Linux guests with KVM on emulated hosts: hotplug, saved state, migration, PCI devices (root)
	KAIRON_QEMU=require $(PYTEST) -s tests/kairon/host/kvm.py $(ARGS)

kairon-kubelet: $(VENV)/.test ## The chart, a UEFI guest and Kube32's image under real kubelets (root)
	$(PYTEST) tests/kairon/kubelet $(ARGS)

kairon-sandboxes: $(VENV)/.test ## All sandbox tests on QEMU
	KAIRON_QEMU=require $(PYTEST) tests/kairon/test_sandboxes.py $(ARGS)

kairon-kubernetes: $(VENV)/.test ## All tests of Kairon's Helm chart on upstream Kubernetes
	KAIRON_QEMU=require $(PYTEST) tests/kairon/kubernetes $(ARGS)

coverage: $(VENV)/.test ## Python line coverage of the unit tests; ARGS selects other tests
	$(BIN)/python -m pip install --quiet pytest-cov
	$(PYTEST) $(SIDE_BY_SIDE) --cov=kube32 --cov=kube32_build --cov=kairon $(or $(ARGS),tests/unit)
