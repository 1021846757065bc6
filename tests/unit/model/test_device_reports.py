"""What stands in for a driver's report that cannot be used."""

import json

from kube32.client.devices import RemoteDevice
from kube32.contract.devices import REPORTS
from kube32.model.devices import invalid_report


def test_the_messages_about_an_oversized_report_name_the_limit():
    body = json.dumps({"ok": True, "readings": {f"r{n}": n for n in range(640)}}).encode()
    error = RemoteDevice(None, {})._report_in(200, body)["error"]
    assert error.endswith(f"has {len(body)} bytes, and the limit is {REPORTS['max_bytes']}")
    assert f"exceeds {REPORTS['max_bytes']} bytes" in invalid_report()["error"]
