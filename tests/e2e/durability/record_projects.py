"""Lets a release store projects. Each function takes an empty cluster, and its test describes the result."""

import json
import signal
import time

from tests.conftest import own_port
from tests.e2e.durability import projects as shared
from tests.e2e.python.cluster import write
from tests.e2e.support.desk import CORE
from tests.e2e.support.page import PASSWORD, Phone, import_a_day
from tests.e2e.support.projects import House

THERMOSTAT = {
    "devices.yaml": """
        page: true
        devices:
          heater: {driver: switch, pins: {pin: 4}}
          air: {driver: sht4x}
    """,
    "rules.yaml": """
        numbers: {setpoint: {min: 5, max: 30, initial: 20}}
        rules:
        - {while: air.temperature_c < setpoint, then: heater on}
    """,
    "main.py": """
        from kube32 import Device, route, state
        from machine import Pin

        led = Pin(6, Pin.OUT)

        @route("/")
        def index(request):
            return {"saved": state.load(), "setpoint": Device("setpoint").read()["value"]}

        @route("/save")
        def save(request):
            return {"durable": state.save("by the release")}
    """,
    "secrets.yaml": f"PAGE_PASSWORD: {PASSWORD}",
}
HEATING = {
    "devices.yaml": """
        devices:
          heater: {driver: heater.py, pins: {pin: 4}}
          pump: {driver: switch, pins: {pin: 5}}
    """,
    "rules.yaml": """
        numbers: {setpoint: {max: 30, initial: 21}}
        flags: [holiday]
        rules:
        - {while: setpoint > 25, then: heater on}
        - {while: setpoint > 25, then: pump on}
        - {name: away, while: holiday, then: block pump}
    """,
    "heater.py": """
        from kube32 import driver
        from machine import Pin

        relay = Pin(driver.pin(), Pin.OUT)

        @driver.readings(on="bool")
        def read():
            return {"on": bool(relay.value())}

        @driver.action("set", on=bool)
        def switch(on):
            relay.value(on)
    """,
    "main.py": """
        from kube32 import route, state

        @route("/")
        def index(request):
            return {"saved": state.load()}

        @route("/save")
        def save(request):
            return {"durable": state.save("by the release")}
    """,
}
# Since 0.5.0, a cluster also stores programs by digest, a project's Secret, and Devices that two projects share.
SHED = {
    "devices.yaml": "devices: {pump: {driver: switch, pins: {pin: 5}}}",
    "secrets.yaml": "KEY: 'a secret'",
    "main.py": "from kube32 import env, route\nroute('/')(lambda request: [env('KEY')])",
}
POND = {
    "devices.yaml": """
        page: true
        devices:
          chip: {driver: chip-temp}
          relays: {driver: relays.py, pins: {pump: 15, lamp: 16}, config: {lamp.restore: true, pump.restore: false}}
    """,
    "relays.py": """
        from kube32 import driver
        from machine import Pin

        pins = [Pin(driver.pin(name), Pin.OUT) for name in ("pump", "lamp")]
        driver.outputs("pump", "lamp")(lambda index, on: pins[index].value(on))
    """,
    "secrets.yaml": f"PAGE_PASSWORD: {PASSWORD}",
}


def start(cluster, release, *options):
    listen = ("--listen", f"127.0.0.1:{own_port()}", "--no-ingress")
    if cluster.control_plane_kind == "firmware":
        cluster.start("control", "--control-plane", *listen, *options, keeps=True, program=release.k32node)
    else:
        cluster.start("control", *listen, *options, keeps=True, program=release.sim)


def save(cluster, name, value):
    (cluster.folder / name).write_text(json.dumps(value))


def _deploy_thermostat(cluster, release, node):
    house = House(cluster)
    cluster.run(str(release.cli), "deploy", write(cluster.folder / "heating", THERMOSTAT), "--node", node)
    house.wait(f"{CORE}/services/heating/proxy/save", lambda response: response.get("durable"))
    house.act("setpoint", action="set", value=28)
    house.turns(node, 4, True)
    return house


def home(cluster, release):
    start(cluster, release, "--hardware", "devkit", "--sim-i2c", "sht4x", "--enable-flash", "--pods", "16")
    _deploy_thermostat(cluster, release, "control")
    objects = cluster.get("deploy,cm,secrets,svc,modules,devices,nodes")["items"]
    save(
        cluster, "uids.json", {f"{o['kind']}/{o['metadata']['name']}": o["metadata"]["uid"] for o in objects}
    )


def provision(cluster, cli, **overrides):
    issued = json.loads(cluster.run(str(cli), "node", "invite", "-o", "json"))
    settings = cluster.folder / "card/settings"
    settings.mkdir(parents=True)
    for name, value in (
        {"name": "card", "api": issued["server"], "token": issued["token"]} | overrides
    ).items():
        (settings / name).write_text(value)


def wall(cluster, release):
    start(cluster, release)
    provision(cluster, release.cli)
    options = ("--worker", "--worker-flash", "--hardware", "devkit", "--sim-i2c", "sht4x", "--no-ingress")
    console = ("--console", str(cluster.folder / "card.tty"))
    card = cluster.start("card", *options, *console, program=release.k32node, keeps=True)
    pods = _deploy_thermostat(cluster, release, "card").items(f"{CORE}/pods")
    (page,) = (name for name in pods if name.startswith("heating-page-"))
    (program,) = (name for name in pods if name.startswith("heating-") and name != page)
    save(cluster, "pods.json", {"page": page, "program": program})
    time.sleep(15)  # the node delays its writes to the flash
    card.stop(signal.SIGKILL)


def files(cluster, release):
    start(cluster, release, *shared.options_of(cluster))
    save(cluster, "facts.json", {"tree": shared.fill(cluster, release)})


def page(cluster, release):
    house = House(cluster)
    start(cluster, release, *shared.PAGE_OPTIONS)
    said = cluster.run(str(release.cli), "deploy", write(cluster.folder / "pond", POND))
    phone = Phone(said).wait(cluster).log_in()
    series = phone.history().legend["series"]
    import_a_day(house, phone, len(series))
    house.act("relays", action="set", pump=True, lamp=True)
    house.turns("control", shared.PUMP, True)
    save(cluster, "facts.json", {"series": series, "key": phone.key, "time": time.time()})


def python(cluster, release, projects=(("heating", HEATING), ("shed", SHED))):
    house = House(cluster)
    start(cluster, release, *shared.options_of(cluster))
    for name, project in projects:
        cluster.run(str(release.cli), "deploy", write(cluster.folder / name, project))
    house.wait(f"{CORE}/services/heating/proxy/save", lambda response: response.get("durable"))
    house.act("holiday", action="set", on=True)
    house.act("setpoint", action="set", value=28)
    shared.check_heating(house)
    cluster.run(str(release.cli), "backup", "create", str(cluster.folder / "cluster.backup"))
