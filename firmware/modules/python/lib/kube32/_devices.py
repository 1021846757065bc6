"""Reads and operates the Devices of the pod's namespace."""

import json

import _k32

import requests

if False:  # for editors
    from collections.abc import Callable


class Device:
    """A Device by its name. The calls raise OSError if it is unreachable or unhealthy, or refuses an action."""

    def __init__(self, name: str) -> None:
        """DEVICE.OUTPUT is one of several outputs. DEVICE.all reads them all, and takes set(on=False)."""
        self.name = name

    def _send(self, action: dict | None) -> dict[str, object]:
        while _k32.wait_ms(self.name, action):  # it sleeps, and the program is suspended here
            pass
        try:
            if "." not in self.name:
                return self._call(f"http://{self.name}/", action)
            from kube32._device_names import send

            return send(self, action)
        except (OSError, ValueError) as error:
            _k32.error(self.name, error)

    def _call(self, url: str, action: dict | None) -> dict[str, object]:
        # deploy may enable: from kube32._fades import adapted; action = adapted(self.name, url, action)
        response = requests.request(
            "POST" if action else "GET", url, json=action, headers={"X-Kube32-Device": 1}
        )
        report = response.json()
        # After 202, an "on" waits for the other members of its interlock.
        while response.status_code == 202 and report.get("reason") == "waiting":
            _k32.sleep(100, False)
            report = requests.get(url, headers={"X-Kube32-Device": 1}).json()
            if report.get("reason") in ("no_arbiter", "interlock", "blocked", "no_verdict"):
                raise OSError("its interlock or a block has kept it off")
        if report.get("ok"):
            return report["readings"]
        if action and "output" in report and response.status_code == 200:  # only its sensors fail
            return report["output"]
        raise OSError(str(report.get("error")))

    def read(self) -> dict[str, object]:
        """The latest readings, by name."""
        return self._send(None)

    def act(self, action: str, **members: object) -> dict[str, object]:
        """Sends an action, and returns the readings after it."""
        members["action"] = action
        return self._send(members)

    def set(self, **members: object) -> dict[str, object]:
        """Sends the action `set`, such as set(on=True, for_s=60), set(on=False, over_s=2) or set(value=21.5)."""
        return self.act("set", **members)

    def on_reading(self, handler: Callable[[dict[str, object]], object]) -> Callable:
        """Decorates a function that gets the readings whenever the Device publishes them."""
        from kube32 import on

        @on("device." + self.name.split(".")[0])
        def receive(topic: str, payload: bytes) -> object:
            report = json.loads(payload)
            if "." in self.name:
                return handler(self.read())
            return handler(report["readings"]) if report.get("ok") else None

        return handler
