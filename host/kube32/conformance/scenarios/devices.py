"""The objects that a Device gets. Its driver is never scheduled, so no hardware is touched."""

import re

from kube32.conformance.samples import sample
from kube32.conformance.scenario import scenario
from kube32.conformance.session import Session
from kube32.conformance.tables import observe_table


@scenario("Device")
async def dependents(s: Session) -> None:
    wiring = {
        "i2c": {"address": 0x26, "mux": {"channel": 0}},
        "pins": {"ready": 0},
        "config": {"a.b-c": "$(X)", "n": 2},
    }
    await s.create("Service", "scale", spec={"ports": [{"port": 1}]})
    await s.create("Device", "scale", spec={**sample(s, "Device")["spec"], "driver": "own", **wiring})
    await s.wait(
        "Device",
        "scale",
        "to report that no node is available and that its Service conflicts",
        lambda device: re.search("nodes are available.*does not belong", device["status"]["message"]),
    )
    await observe_table(s, "Device", "scale", "Message")  # it counts the nodes

    await s.call("DELETE", s.path("Service", "scale"))
    await s.wait(
        "Device",
        "scale",
        "to stop reporting the conflict",
        lambda device: "does not belong" not in device["status"]["message"],
    )
    ignored = ("status", "managedFields")
    await s.compare("Service", 200, "GET", s.path("Service", "scale"), ignore=ignored)
    pod = await s.compare("pod", 200, "GET", s.path("Pod", "scale-driver"), ignore=ignored)
    uid = pod["metadata"]["uid"]

    await s.patch("Device", "scale", metadata={"labels": {"room": "kitchen"}})
    pod = await s.wait(
        "Pod", "scale-driver", "to get the Device's label", lambda pod: pod["metadata"]["labels"]["room"]
    )
    s.expect("pod UID after a change of the Device's labels", pod["metadata"]["uid"], uid)
    await s.patch("Device", "scale", spec={"intervalMs": 100})
    await s.wait("Pod", "scale-driver", "to be replaced", lambda pod: pod["metadata"]["uid"] != uid)
    await s.compare("new pod", 200, "GET", s.path("Pod", "scale-driver"), ignore=ignored)

    await s.delete("Device", "scale")
    await s.gone("Pod", "scale-driver")
    await s.gone("Service", "scale")
