"""Takes the place of the main output in a driver that has named outputs or features."""

from micropython import const

if False:  # for editors
    from types import ModuleType


_USES_DIMMABLE = const(1)  # as in _driver_switch.py
_USES_ENTITY = const(1)
FEATURES = ("speed_pct", "preset", "color", "effect")  # of a fan or a light


class Group:
    """It has the methods of an output that the driver calls."""

    features = set_named = None  # set by the modules that implement them

    def __init__(self, driver: ModuleType) -> None:
        self.driver = driver

    @classmethod
    def of(cls, driver: ModuleType) -> "Group":
        """The driver's group. It is created if there is none."""
        if not isinstance(driver.any_output, cls):
            driver.any_output = cls(driver)
        return driver.any_output

    def start(self) -> None:
        for output in self.driver.outputs_by_name.values():
            if output.name != "on" and not output.has_started:
                output.find_features()
            if self.features and not output.has_started:
                self.features.restore(output)
            output.start()
        if self.features:
            self.features.save()

    def observe(self, values: dict) -> None:
        for output in self.driver.outputs_by_name.values():
            output.observe(values)

    def command(self, name: str, members: dict) -> tuple[int, str] | None:
        features = name == "set" and self.features
        repeated = features.outputs_to_repeat(members) if features else []
        result = name == "set" and self.set_named and self.set_named(self.driver, members, repeated)
        # A cover comes first, because the main output would take its `stop` if that names a rule.
        if _USES_ENTITY and not result and "state" in self.driver.outputs_by_name:
            result = self.driver.outputs_by_name["state"].command(name, members)
        for output in self.driver.outputs_by_name.values():
            result = result or output.command(name, members)
        if repeated and not result:  # it is the main output
            result = repeated[0].send(name, members)
        return features.command(members, result) if features else result

    def failure(self) -> str:
        return next(filter(None, [output.failure() for output in self.driver.outputs_by_name.values()]), "")

    def add_level(self, report: dict) -> None:
        for output in self.driver.outputs_by_name.values():
            output.add_level(report)
        if self.features and "output" in report:
            self.features.add_to(report["output"])

    def describe(self, units: dict, actions: dict) -> str:
        driver = self.driver
        for output in driver.outputs_by_name.values():
            output.describe(units, actions)
        names = sorted(set(driver.outputs_by_name) - {"on"})
        further = ',"outputs":' + driver.to_json(names) if self.set_named else ""
        if _USES_DIMMABLE and (dimmable := [name for name in names if driver.outputs_by_name[name].dimmable]):
            further += ',"dimmable":' + driver.to_json(dimmable)
        return further
