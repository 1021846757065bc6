"""Whether a cluster has recovered from its faults: the API is compared with what each node says that it runs."""

import http.client
import json
import time
from contextlib import suppress

from kube32.model.objects import (
    is_deleting,
    is_finished,
    is_true,
    labels_of,
    name_of,
    node_of,
    status_of,
    uid_of,
)
from tests.e2e.chaos.clients import NOT_READY, READY_PATH
from tests.patience import PATIENCE_S

CORE = "/api/v1/namespaces/default"
PODS = f"{CORE}/pods"
JOBS = "/apis/batch/v1/namespaces/default/jobs"
DEPLOYMENTS = "/apis/apps/v1/namespaces/default/deployments"
DEVICES = "/apis/kube32.io/v1/namespaces/default/devices"
# The label of a Deployment or pod whose manifest is wrong on purpose, so that it need not run.
BROKEN = "broken"
NEW_POD = "new"


class Unanswered(Exception):
    """A request of the check failed."""


class Convergence:
    """`times_s` has, for each check, how long after the last fault the cluster was found to be right."""

    def __init__(self, cluster, nodes, limit_s=PATIENCE_S, pause_s=0.2):
        self.nodes, self.limit_s, self.pause_s = nodes, limit_s, pause_s
        self.times_s = []
        host, port, self._token, context = cluster.access
        self._connection = http.client.HTTPSConnection(host, port, context=context, timeout=limit_s / 3)

    def close(self):
        self._connection.close()

    def check(self, since_s):
        """Fails unless the cluster is right and has run a new pod within `limit_s` of `since_s`."""
        for step in (self._ended_jobs, self._new_pod, self._no_new_pod, self.differences):
            while found := self.attempt(step):
                assert time.monotonic() < since_s + self.limit_s, "\n".join(
                    [f"not converged within {self.limit_s} s:", *found]
                )
                time.sleep(self.pause_s)
        self.times_s.append(time.monotonic() - since_s)
        assert self.times_s[-1] < self.limit_s, f"converged only after {self.times_s[-1]:.0f} s"

    def summary(self):
        times_s = sorted(self.times_s) or [0]
        median_s, longest_s = times_s[len(times_s) // 2], times_s[-1]
        return f"{len(self.times_s)} convergence checks: median {median_s:.1f} s, longest {longest_s:.1f} s"

    def differences(self):
        """What is wrong at this moment."""
        found = [
            f"node {name_of(node)} is not Ready"
            for node in self._items("/api/v1/nodes")
            if not is_true(node, "Ready")
        ]
        running = {node: self._running(node) for node in self.nodes}
        pods, live = self._items(PODS), []
        for pod in pods:
            runs = running.get(node_of(pod), {}).pop(uid_of(pod), None) is not None
            ready = runs and self._is_ready(pod)
            if ready:
                live.append(pod)
            if difference := _pod_difference(pod, runs, ready):
                found.append(
                    f"pod {name_of(pod)} on {node_of(pod)} {difference}: {json.dumps(status_of(pod))}"
                )
        for node, unknown in running.items():
            found += [f"{node} runs {name}, which the API does not show there" for name in unknown.values()]
        return [*found, *self._services(live), *self._deployments(pods), *self._devices(live)]

    def _running(self, node):
        """The names, by UID, of the pods that have an instance in the node's runtime."""
        pods = self._get(f"/api/v1/nodes/{node}/proxy/stats")["pods"]
        return {pod["uid"]: pod["name"] for pod in pods if pod["containers"]}

    def _is_ready(self, pod):
        """Asks a counting pod through its node. Other pods have no probe, and are ready while they run."""
        if "counter" not in pod["spec"]["containers"][0]["image"]:
            return True
        path = f"/api/v1/nodes/{node_of(pod)}/proxy/proxy/default/{name_of(pod)}{READY_PATH}"
        status, body = self._send("GET", path)
        if status not in (200, NOT_READY):
            raise Unanswered(f"pod {name_of(pod)} runs on {node_of(pod)}, but answers {status} {body}")
        return status == 200

    def _services(self, live):
        for service in self._items(f"{CORE}/services"):
            selector = service["spec"].get("selector") or {}
            pods = [pod for pod in live if selector and selector.items() <= labels_of(pod).items()]
            if pods:
                path = READY_PATH if "counter" in pods[0]["spec"]["containers"][0]["image"] else "/"
                status, body = self._send("GET", f"{CORE}/services/{name_of(service)}/proxy{path}")
                if status != 200:
                    yield f"Service {name_of(service)} has a live pod, but answers {status} {body}"

    def _deployments(self, pods):
        for deployment in self._items(DEPLOYMENTS):
            name, status = name_of(deployment), status_of(deployment)
            own = [pod for pod in pods if labels_of(pod).get("app") == name]
            active = [pod for pod in own if not is_finished(pod)]
            correct = [pod for pod in active if BROKEN not in labels_of(pod)]
            replicas = deployment["spec"]["replicas"]
            if len(own) - len(active) > 3:
                yield f"Deployment {name} keeps {len(own) - len(active)} failed pods"
            if status.get("readyReplicas", 0) != sum(is_true(pod, "Ready") for pod in active):
                yield f"Deployment {name} miscounts its ready pods: {status}"
            is_broken = BROKEN in labels_of(deployment["spec"]["template"])
            if not is_broken and not len(correct) == len(active) == replicas:
                yield f"Deployment {name} has {len(correct)} of {replicas} pods: {status}"

    def _devices(self, live):
        for device in self._items(DEVICES):
            runs = f"{name_of(device)}-driver" in map(name_of, live)
            if not runs or status_of(device).get("phase") != "Running":
                yield f"Device {name_of(device)}, whose driver runs: {runs}, has the status {status_of(device)}"

    def _ended_jobs(self):
        for job in self._items(JOBS):
            status = status_of(job)
            if is_true(job, "Complete"):
                if status.get("succeeded") != job["spec"]["completions"] or BROKEN in labels_of(job):
                    yield f"Job {name_of(job)} is wrongly complete: {status}"
            elif not is_true(job, "Failed"):
                yield f"Job {name_of(job)} has not ended: {status}"
            elif status.get("failed", 0) <= job["spec"]["backoffLimit"]:
                yield f"Job {name_of(job)} has failed before its limit: {status}"

    def _new_pod(self):
        status, body = self._send("GET", f"{PODS}/{NEW_POD}")
        if status == 404:
            container = {"name": "main", "image": "counter-1", "resources": {"limits": {"memory": "8Ki"}}}
            pod = {"metadata": {"name": NEW_POD}, "spec": {"containers": [container]}}
            status, body = self._send("POST", PODS, json.dumps(pod))
        if status != 200 or not is_true(json.loads(body), "Ready"):
            yield f"a new pod does not run: {status} {body}"

    def _no_new_pod(self):
        status, body = self._send("DELETE", f"{PODS}/{NEW_POD}")
        if status != 404:
            yield f"the new pod cannot be deleted: {status} {body}"

    def attempt(self, step):
        """What `step` finds, or why it could not look."""
        try:
            return list(step())
        except Unanswered as error:
            return [str(error)]

    def _items(self, path):
        return self._get(path)["items"]

    def _get(self, path):
        status, body = self._send("GET", path)
        if status != 200:
            raise Unanswered(f"GET {path}: {status} {body}")
        return json.loads(body)

    def _send(self, method, path, body=None):
        """Tries twice, because a board closes idle connections when it has many."""
        headers = {"Authorization": f"Bearer {self._token}", "Content-Type": "application/json"}
        for _ in range(2):
            with suppress(OSError, http.client.HTTPException):
                self._connection.request(method, path, body, headers)
                response = self._connection.getresponse()
                return response.status, response.read().decode(errors="replace")
            self._connection.close()
        raise Unanswered(f"{method} {path}: no response")


def _pod_difference(pod, runs, ready):
    """How the pod's status differs from what its node does; empty if it does not."""
    phase, is_broken = status_of(pod).get("phase"), BROKEN in labels_of(pod)
    containers = status_of(pod).get("containerStatuses") or []
    if is_deleting(pod):
        return "is still terminating"
    if runs != any("running" in container["state"] for container in containers):
        return "runs, but its container is not shown as running" if runs else "does not run, but is shown so"
    if runs and phase != "Running":
        return f"runs, but is {phase}"
    if {is_true(pod, "Ready"), any(container["ready"] for container in containers)} != {ready}:
        return "is ready, but is not shown so" if ready else "is not ready, but is shown so"
    if not runs and not is_finished(pod) and not is_broken:
        return f"does not run, and is {phase}"
    return ""
