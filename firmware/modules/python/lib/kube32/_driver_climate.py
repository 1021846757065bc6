"""A climate as an output. It is on in any mode but `off`."""

from kube32._driver_outputs import Named


class Climate(Named):
    is_switch = False
    mode = None  # the latest one in which it was on

    def key(self, key: str) -> str:
        """Without a main output, the bare settings are its own."""
        driver = self.driver
        found = super().key(key)
        is_free = "on" not in driver.outputs_by_name and (key == "max-on-s" or key not in driver.own_settings)
        return key if is_free and found.startswith("all.") and driver.variable("CONFIG_", key) else found

    def value(self, is_on: bool) -> str:
        modes = [mode for mode in self.driver.entities["mode"]["options"] if mode != "off"]
        return (self.mode or modes[0]) if is_on else "off"

    def take_level(self, members: dict) -> dict:
        """The mode stays among the members."""
        return {"on": members["mode"] != "off"} if "mode" in members else {}

    def set(self, percent: int, members: dict) -> None:
        members.setdefault("mode", self.value(percent > 0))
        super().set(percent, members)
        self._note(members["mode"])

    def observe(self, values: dict) -> None:
        if mode := values.get("mode"):
            self._note(mode)
            super().observe({"mode": mode != "off"})

    def _note(self, mode: str) -> None:
        if mode != "off":
            self.mode = mode
