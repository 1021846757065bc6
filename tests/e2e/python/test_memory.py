"""Python pods get the heap that they need, and share a board's memory."""

import json
import re
import signal
from contextlib import closing

import pytest

from kube32.contract import NAMES
from kube32.python.heap import limits
from tests.devices.drivers import SAVING_RELAY
from tests.e2e.python.cluster import ask, pod_of, write
from tests.e2e.support import cardputer
from tests.e2e.support.devkit import Devkit, devkit_program
from tests.unit.python.rig import Pod

HISTORY = """
    from kube32 import route
    lines = ["2027-01-02 %05d 21.5 C 48 %%" % number for number in range(500)]
    route("/")(lambda request: {"kept": len(lines)})
"""
# Its default is two pages.
LARGE = """
    import asyncio
    from machine import Timer
    from umqtt.simple import MQTTClient
    from kube32 import route, state
    route("/")(lambda request: {"saved": state.load(7)})
    asyncio.run(asyncio.wait_for(asyncio.Event().wait(), 3600))
"""
FREE = "import gc\nprint(gc.mem_free())"


def relays(pins):
    devices = {f"relay{pin}": {"driver": "relay.py", "pins": {"pin": pin}} for pin in pins}
    return {"relay.py": SAVING_RELAY, "devices.yaml": json.dumps({"devices": devices})}


def switch_all(cluster, node, pins, value="on"):
    for pin in pins:
        cluster.cli("devices", "set", f"relay{pin}", value)
        cluster.cli("board", node, "wait", "pin", f"{pin}={int(value == 'on')}")


def container_of(pod):
    (container,) = pod["spec"]["containers"]
    return container["image"].removeprefix(NAMES.image_prefix), container["resources"]["limits"]["memory"]


def boot_cardputer(cluster):
    return cardputer.boot(cluster, "tiny", "--hardware", "cardputer", keeps=True)


def test_an_empty_app_has_48_000_bytes_of_heap():
    assert int(Pod(FREE, memory=60 << 10).log[0]) >= 48_000


def test_a_small_driver_has_26_kb_of_heap():
    assert int(Pod(FREE, memory=limits.SMALL_BYTES).log[0]) >= 26_304


def test_a_constant_string_reaches_the_node():
    pod = Pod("import _k32, sys\n_k32.publish('append', sys.version)\nprint(sys.version)")
    assert pod.published == [("append", pod.log[0])]


def test_constant_objects_are_never_written():
    source = """
        import array, io, struct
        print(() + (), () * 3, (1,) * 0, (1, 2)[0:0], tuple([]), b"" + b"", b"" * 2, "" * 2, struct.unpack("", b""))
        stream = io.StringIO("append")
        stream.write("x")
        print(stream.getvalue(), "append", array.array("O", [len])[0] is len, list(zip()), {int: 1}[int])
        def steps():
            try:
                yield
            except GeneratorExit as error:
                error.__traceback__ = None
                raise
        generator = steps()
        next(generator)
        generator.close()
    """
    assert Pod(source).log == ["() () () () () b'' b''  ()", "xppend append True [] 1"]


@pytest.mark.parametrize("kind", ["simulator", "firmware"])
def test_a_default_limit_is_lowered_until_the_program_fits_its_board(own_cluster, tmp_path, kind):
    own_cluster.control_plane()
    if kind == "firmware":
        cardputer.provision(own_cluster, "tiny")
        boot_cardputer(own_cluster)
    else:
        own_cluster.worker("tiny", "--profile", "board", "--hardware", "cardputer")
    files = {"main.py": LARGE, "devices.yaml": "devices: {lamp: {driver: switch, pins: {pin: 1}}}"}
    deploy = ("deploy", write(tmp_path / "app", files), "--node", "tiny")
    assert "gets 64Ki of memory instead of 128Ki, so that it fits node tiny" in own_cluster.cli(
        *deploy, code=None
    )
    assert ask(own_cluster, "app") == {"saved": 7}
    uid = pod_of(own_cluster, "app")["metadata"]["uid"]
    assert "configured" not in own_cluster.cli(*deploy)
    assert pod_of(own_cluster, "app")["metadata"]["uid"] == uid

    refusal = own_cluster.cli(*deploy, "--memory", "128Ki", code=1)
    (advised,) = re.findall(r"can run with --memory (\w+)", refusal)
    own_cluster.cli(*deploy, "--memory", advised)
    assert container_of(pod_of(own_cluster, "app"))[1] == advised
    assert ask(own_cluster, "app") == {"saved": 7}
    assert "can use only 64Ki of its 96Ki" in own_cluster.cli(
        *deploy, "--memory", "96Ki", "--plan", code=None
    )


def test_a_program_without_a_node_fits_the_only_one_that_can_run_it(own_cluster, tmp_path):
    own_cluster.control_plane()
    own_cluster.worker("small", "--profile", "board", "--memory", "90Ki")
    folder = write(tmp_path / "app", {"main.py": LARGE})
    assert "instead of" not in own_cluster.cli("deploy", folder, "--plan", code=None)
    own_cluster.kubectl("cordon", "control")
    own_cluster.cli("deploy", folder)
    assert container_of(pod_of(own_cluster, "app"))[1] == "64Ki"
    assert "configured" not in own_cluster.cli("deploy", folder)


def test_no_limit_is_advised_if_none_would_fit(own_cluster, tmp_path):
    own_cluster.control_plane()
    own_cluster.worker("small", "--profile", "board", "--hardware", "cardputer", "--memory", "90Ki")
    folder = write(tmp_path / "app", relays([1, 2]) | {"main.py": LARGE})
    refusal = own_cluster.cli("deploy", folder, "--node", "small", code=1)
    assert "bytes of memory" in refusal and "--memory" not in refusal


def test_a_cardputer_holds_three_python_devices(own_cluster, tmp_path):
    own_cluster.control_plane()
    cardputer.provision(own_cluster, "tiny")
    board = boot_cardputer(own_cluster)
    files = relays([1, 2])
    devices = json.loads(files["devices.yaml"])["devices"] | {"count": {"driver": "count.py"}}
    count = "from kube32 import driver\ndriver.readings(n='')(lambda: {'n': 3})"
    files |= {"devices.yaml": json.dumps({"devices": devices}), "count.py": count}
    own_cluster.cli("deploy", write(tmp_path / "three", files), "--node", "tiny")

    def works(value):
        for name in devices:
            own_cluster.until(f"{name} is healthy", lambda name=name: ask(own_cluster, name)["ok"])
        switch_all(own_cluster, "tiny", [1, 2], value)
        assert int(cardputer.facts(own_cluster, "tiny", "HEAP")["leastFreeBytes"]) >= 8 << 10

    works("on")
    board.stop(signal.SIGKILL)
    boot_cardputer(own_cluster)
    works("off")


RULES = "rules: [{when: relay4.on, then: relay5 on}]"


@pytest.mark.parametrize(
    ("budget", "count"), [("279Ki", 6), pytest.param("512Ki", 11, marks=pytest.mark.tier("nightly"))]
)
def test_a_devkit_control_plane_holds_python_devices_and_rules(tmp_path, budget, count):
    with closing(Devkit(tmp_path)) as devkit:
        (tmp_path / "control").mkdir()
        write(tmp_path / "control/settings", {"role": "control-plane", "name": "control"})
        options = ("--console", str(tmp_path / "tty"), "--listen", f"127.0.0.1:{devkit.port}", "--no-ingress")
        devkit.start(
            "control",
            *options,
            "--hardware",
            "devkit",
            "--memory",
            budget,
            program=devkit_program(),
            keeps=True,
        )
        pins = range(4, 4 + count)
        devkit.cli("deploy", write(tmp_path / "house", relays(pins) | {"rules.yaml": RULES}))
        switch_all(devkit, "control", [pins[0], pins[-1]])
        devkit.cli("board", "control", "wait", "pin", "5=1")
        more = write(tmp_path / "house", relays([*pins, 21]))
        assert "bytes of memory" in devkit.cli("deploy", more, code=1)
