"""Reads and operates the Devices of the pod's namespace."""

import json

import _http
import _k32

if False:  # for editors
    from collections.abc import Callable


def fetch(url: str, action: dict | None = None) -> tuple[int, bytes]:
    """The status and the body of a Device's response."""
    data = json.dumps(action).encode() if action else b""
    headers = "X-Kube32-Device: 1\r\n" + ("Content-Type: application/json\r\n" if action else "")
    call = _http.begin("POST" if action else "GET", url, headers, b"", len(data), 5000, 0)
    try:
        call.write(data)
        data, buffer = b"", bytearray(256)
        while value := call.read(buffer):
            data += value
            if len(data) > 16384:
                raise OSError(7, "the response is too large")
    finally:
        call.close()
    return int(data[9:12]), data[data.find(b"\r\n\r\n") + 4 :]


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
        status, report = fetch(url, action)
        report = json.loads(report)
        # After 202, an "on" waits for the other members of its interlock.
        while status == 202 and report.get("reason") == "waiting":
            _k32.sleep(100, False)
            report = json.loads(fetch(url)[1])
            if report.get("reason") in ("no_arbiter", "interlock", "blocked", "no_verdict"):
                raise OSError("its interlock or a block has kept it off")
        if report.get("ok"):
            return report["readings"]
        if action and "output" in report and status == 200:  # only its sensors fail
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
