"""What users run and change beside the migrating pods: Deployments, Jobs, bare pods, Devices and broken manifests."""

import random

import wasmtime

from kube32.model.objects import is_finished, is_true, name_of
from tests.e2e.chaos.clients import READY_PATH, TOGGLE_PATH
from tests.e2e.chaos.convergence import BROKEN, CORE, DEPLOYMENTS, DEVICES, JOBS, PODS
from tests.e2e.support.parties import CONTROL
from tests.support.waiting import poll

# The first two workers need these options for the Devices.
HARDWARE = ("--hardware", "devkit")
_SELECTOR = "?labelSelector=workload&propagationPolicy=Background"
_PARALLELISM = 2
_MODULES = {"quick": (0, 0), "slow": (1500, 0), "failing": (0, 3)}
_DEFECTS = (
    {"resources": {"limits": {"memory": "8Ki", "esp32.io/gpio-19": "1"}}},  # reserved for USB
    {"image": "missing"},
    {"image": "failing"},
    {"envFrom": [{"configMapRef": {"name": "missing"}}]},
)


def _entry_point(delay_ms, code):
    return f"""
(module
  (import "env" "esp32_delay_ms" (func $delay (param i32)))
  (memory 1 1)
  (func (export "main") (result i32) (call $delay (i32.const {delay_ms})) (i32.const {code})))
"""


def _template(app, container=None, is_broken=False, **spec):
    main = {"name": "main", "image": "counter-1", "resources": {"limits": {"memory": "8Ki"}}}
    labels = {"workload": "", "app": app, **({BROKEN: ""} if is_broken else {})}
    return {"metadata": {"labels": labels}, "spec": {"containers": [main | (container or {})], **spec}}


class Workloads:
    """`ask` sends a request as `Play._ask` does. The Module counter-1 must exist."""

    def __init__(self, parties, ask, seed):
        self._parties, self._ask = parties, ask
        self._chance = random.Random(f"workloads {seed}")
        self._nodes = (CONTROL, *parties.nodes)
        self._jobs = 0

    @property
    def pod_slots(self):
        """The most unfinished pods: of Deployments, Devices, broken pods, bare pods and a Job."""
        return 4 + 2 + 2 + len(self._nodes) + _PARALLELISM

    def deploy(self):
        for name, behavior in _MODULES.items():
            self._parties.world.push(name, bytes(wasmtime.wat2wasm(_entry_point(*behavior))))
        probe = {"httpGet": {"path": READY_PATH, "port": 80}, "periodSeconds": 1, "failureThreshold": 1}
        self._deployment("web", 2, _template("web", {"readinessProbe": probe}))
        self._deployment("local", 1, _template("local", nodeName=CONTROL))
        self._deployment("relay", 1, self._relay(_DEFECTS[0]))
        first, second = self._parties.nodes[:2]
        self._create(DEVICES, "heat", {"spec": {"driver": "chip-temp", "nodeName": first}})
        self._create(DEVICES, "lamp", {"spec": {"driver": "switch", "nodeName": second, "pins": {"pin": 4}}})
        for image in ("missing", "failing"):
            self._create(PODS, image, _template(image, {"image": image}, is_broken=True))
        for node in self._nodes:
            self._bare_pod(node)

    def remove(self):
        for path in (JOBS, DEPLOYMENTS, DEVICES, PODS):
            self._ask("DELETE", path + _SELECTOR)
        for name in ("web", "local", "relay"):
            self._ask("DELETE", f"{CORE}/services/{name}")
        poll("the workloads are gone", lambda: not self._items(PODS))

    def change(self):
        """Starts work that the next faults will interrupt. Returns a description."""
        chance, pods = self._chance, {name_of(pod): pod for pod in self._items(PODS)}
        renewed, defect = chance.choice(self._nodes), chance.choice((*_DEFECTS, {}, {}, {}))
        job = chance.choice(
            (("slow", 4), ("slow", 4), ("slow", 2), ("quick", 12), ("quick", 40), ("failing", 1))
        )
        policy, toggles = chance.choice(("Never", "OnFailure")), chance.random() < 0.5
        ended = [node for node in self._nodes if is_finished(pods.get(f"bare-{node}", {}))]
        missing = [node for node in self._nodes if f"bare-{node}" not in pods]
        for node in {renewed, *ended}:
            self._ask("DELETE", f"{PODS}/bare-{node}")
            poll("a bare pod is gone", lambda node=node: self._ask("GET", f"{PODS}/bare-{node}")[0] == 404)
        started = self._job(*job, "Never" if job[0] == "failing" else policy)
        template = self._relay(defect)
        template["metadata"]["labels"].setdefault(BROKEN, None)
        self._ask("PATCH", f"{DEPLOYMENTS}/relay", {"spec": {"template": template}})
        web = sorted(name for name in pods if name.startswith("web-"))
        if toggles and web:
            self._parties.cluster.http("GET", f"{PODS}/{web[0]}/proxy{TOGGLE_PATH}")
        for node in sorted({renewed, *ended, *missing}):
            self._bare_pod(node)
        return f"  Job: {started}; relay: {defect or 'correct'}; new bare pod on {renewed}"

    def _job(self, image, completions, policy):
        """Starts a Job unless one is running. The one before stays, with its finished pods."""
        jobs = self._items(JOBS)
        if not all(is_true(job, "Complete") or is_true(job, "Failed") for job in jobs):
            return "still running"
        for job in jobs:
            if name_of(job) != f"job-{self._jobs}":
                self._ask("DELETE", f"{JOBS}/{name_of(job)}?propagationPolicy=Background")
        self._jobs += 1
        is_broken = image == "failing"
        template = _template("job", {"image": image}, is_broken, restartPolicy=policy)
        # Kubernetes' back-off doubles from 10 s, so more retries would outlast the check.
        retries = 0 if is_broken else 2
        spec = {"completions": completions, "parallelism": _PARALLELISM, "backoffLimit": retries}
        job = {"metadata": template["metadata"], "spec": {**spec, "template": template}}
        self._create(JOBS, f"job-{self._jobs}", job)
        return f"job-{self._jobs}, {completions} times {image}, {policy}"

    def _relay(self, defect):
        return _template("relay", defect, bool(defect), nodeName=self._parties.nodes[1])

    def _bare_pod(self, node):
        self._create(PODS, f"bare-{node}", _template("bare", nodeName=node, restartPolicy="Never"))

    def _deployment(self, name, replicas, template):
        spec = {"replicas": replicas, "selector": {"matchLabels": {"app": name}}, "template": template}
        self._create(DEPLOYMENTS, name, {"spec": {**spec, "strategy": {"type": "Recreate"}}})
        self._create(f"{CORE}/services", name, {"spec": {"selector": {"app": name}, "ports": [{"port": 80}]}})

    def _create(self, path, name, manifest):
        metadata = {"labels": {"workload": ""}, **manifest.get("metadata", {}), "name": name}
        status, answer = self._ask("POST", path, {**manifest, "metadata": metadata})
        assert status in (201, 409), answer  # 409: the first response was lost

    def _items(self, path):
        return self._ask("GET", f"{path}?labelSelector=workload")[1]["items"]
