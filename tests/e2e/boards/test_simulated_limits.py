"""A node of `kube32-sim --hardware` gives the real board's verdict, although its profile is `laptop`."""

import asyncio

from kube32.conformance import outside
from tests.e2e.python.cluster import ask, pod_of, write

STREAMS = """
    import requests
    from kube32 import route

    @route("/")
    def streams(request):
        found = []
        for _ in range(3):
            try:
                found.append(requests.get("URL/stalled", stream=True))
            except OSError as error:
                return [len(found), error.errno, requests.get("URL/").text]
        return "no limit"
"""
HELLO = "import kube32\nkube32.route('/')(lambda request: 1)"


async def test_a_devkit_opens_two_streams_and_keeps_a_slot_for_a_short_call(own_cluster, tmp_path):
    def run(port):
        own_cluster.control_plane("control", "--hardware", "devkit", "--egress-allow", "127.0.0.1/32")
        source = STREAMS.replace("URL", f"http://127.0.0.1:{port}")
        own_cluster.cli("deploy", write(tmp_path / "app", {"main.py": source}))
        return ask(own_cluster, "app")

    server = await asyncio.start_server(outside.Server().respond, "127.0.0.1", 0)
    try:
        assert await asyncio.to_thread(run, server.sockets[0].getsockname()[1]) == [2, 16, "hello"]
    finally:
        server.close()
        server.abort_clients()
        await server.wait_closed()


def test_a_pod_that_exceeds_a_cardputers_memory_is_placed_elsewhere_and_cannot_migrate_there(
    own_cluster, tmp_path
):
    def deploy(name, *options):
        own_cluster.cli("deploy", write(tmp_path / name, {"main.py": HELLO}), "--memory", "64Ki", *options)
        return pod_of(own_cluster, name)["spec"]["nodeName"]

    own_cluster.control_plane("control", "--memory", "2Mi")
    own_cluster.worker("card", "--hardware", "cardputer")
    assert deploy("first", "--node", "card") == "card"
    assert deploy("second") == "control"
    assert "memory" in own_cluster.cli("move", "second", "--to", "card", code=1)


def test_a_devkit_counts_the_short_presses_of_nine_buttons(own_cluster, tmp_path):
    pins = range(1, 10)
    devices = "".join(f"\n  b{pin}: {{driver: button, pins: {{pin: {pin}}}}}" for pin in pins)
    steps = [f"pulse: {{pin: {pin}, count: 10, width: 35ms, every: 203ms}}" for pin in pins]
    steps += ["advance: 1s", *(f"wait: {{reading: b{pin}.presses == 10}}" for pin in pins)]
    files = {
        "devices.yaml": f"devices:{devices}",
        "test.yaml": "steps:" + "".join(f"\n- {step}" for step in steps),
    }
    assert "passed" in own_cluster.cli("test", write(tmp_path / "buttons", files))
