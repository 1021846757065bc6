"""Python projects in a test's cluster."""

import http.client
import json
import textwrap
import urllib.request
from contextlib import suppress

from kube32.model.objects import is_deleting, is_true
from kube32.python import runtime
from kube32.python.builder.binary import Module
from tests.patience import PATIENCE_S

TASKS = """
    import asyncio
    from kube32 import on_restore, route

    seen = {"turns": 0, "restores": 0, "rings": []}
    bell = asyncio.Event()

    @route("/")
    def index(request):
        bell.set()
        return seen

    @on_restore
    def restored():
        seen["restores"] += 1

    async def turn():
        while True:
            seen["turns"] += 1
            await asyncio.sleep(0.05)

    async def listen():
        for number in range(10**6):
            await asyncio.wait_for(bell.wait(), 3600)
            bell.clear()
            seen["rings"] = [number]

    asyncio.run(asyncio.gather(turn(), listen()))
"""

HEATER = {
    "devices.yaml": "devices: {heater: {driver: heater.py, pins: {relay: 4}, intervalMs: 200}}",
    "heater.py": """
        from kube32 import driver
        from machine import Pin
        relay = Pin(driver.pin("relay"), Pin.OUT)

        @driver.readings(temperature_c="C", on="bool")
        def read():
            return {"temperature_c": 21.5, "on": bool(relay.value())}

        @driver.action("set", on=bool)
        def switch(on):
            relay.value(on)
    """,
}


def write(folder, files):
    folder.mkdir(exist_ok=True)
    for name, text in files.items():
        (folder / name).write_text(textwrap.dedent(text))
    return str(folder)


def pod_of(cluster, app):
    """The Ready pod of a Deployment."""

    def find():
        _, _, body = cluster.http("GET", f"/api/v1/namespaces/default/pods?labelSelector=app%3D{app}")
        return next(
            (p for p in json.loads(body)["items"] if is_true(p, "Ready") and not is_deleting(p)), None
        )

    return cluster.until(f"{app} has a Ready pod", find)


def ask(cluster, service, path=""):
    def attempt():
        status, _, body = cluster.http("GET", f"/api/v1/namespaces/default/services/{service}/proxy/{path}")
        return status == 200 and [json.loads(body)]

    return cluster.until(f"{service} responds", attempt)[0]


def open_stream(cluster, url):
    def attempt():
        with suppress(OSError):
            return urllib.request.urlopen(url.rstrip("/") + "/events", timeout=PATIENCE_S)

    return cluster.until("the stream is open", attempt)


def read_to_end(stream):
    with suppress(http.client.IncompleteRead, ConnectionError):
        stream.read()


def older_runtime(padding):
    """The same code with another digest, as another release would have it."""
    module = Module(runtime.runtime().data)
    module.add_passive_data(padding)
    return module.encoded()
