"""A sensor's period is the same on both kinds of node, so their pin histories do not drift apart."""

import yaml

from tests.e2e.virtual_time.running import BOTH, history, passes, write

SENSORS = {
    "ds18b20": {"pins": {"pin": 4}},
    "dht22": {"pins": {"pin": 5}},
    "sht4x": {},
    "aht20": {},
    "bme280": {},
}


def test_a_change_after_twenty_minutes_is_noticed_at_the_same_time(tmp_path):
    devices = {name: {"driver": name, **fields} for name, fields in SENSORS.items()}
    devices |= {
        f"{name}-fan": {"driver": "switch", "pins": {"pin": pin}} for pin, name in enumerate(SENSORS, 12)
    }
    rules = [{"while": f"{name}.temperature_c > 35", "then": f"{name}-fan on"} for name in SENSORS]
    hot = {"set": {name: {"temperature_c": 40} for name in SENSORS}}
    folder = write(
        tmp_path / "fans",
        devices_yaml=yaml.safe_dump({"devices": devices}),
        rules_yaml=yaml.safe_dump({"rules": rules}),
        test_yaml=yaml.safe_dump({"steps": [{"advance": "20m"}, hot, {"advance": "20s"}]}),
    )
    passes(folder, *BOTH)
    simulator, firmware = history(folder), history(folder, "firmware")
    assert len(simulator) == len(SENSORS)
    for pin, changes in simulator.items():
        assert changes[-1][1] and abs(changes[-1][0] - firmware[pin][-1][0]) <= 20, (
            pin,
            changes,
            firmware[pin],
        )
