"""Steps the target through a fermentation profile, and reports over MQTT."""

import json
import time

from kube32 import Device, every, mqtt, route, state

PROFILE = [(0, 18), (4, 21), (6, 2)]  # from this day on, this temperature
beer, target = Device("beer"), Device("target")
started = state.load(None)


@mqtt.subscribe("brew/start")
def start(topic: str, payload: bytes) -> None:
    global started
    started = time.time()
    state.save(started)


@route("/")
def status(request: object = None) -> dict:
    day = None if started is None else (time.time() - started) / 86400
    try:
        celsius = beer.read()["temperature_c"]
    except OSError:
        celsius = None
    return {"day": day, "beer": celsius}


@every(60)
def follow() -> None:
    now = status()
    if now["day"] is not None:
        target.set(value=[celsius for first, celsius in PROFILE if now["day"] >= first][-1])
        mqtt.publish("brew/status", json.dumps(now))
