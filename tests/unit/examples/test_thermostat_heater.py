"""The tutorial's thermostat against the real switch driver, on a fake clock."""

import json
from pathlib import Path

import wasmtime
import yaml
from tests.unit.hardware.rig import Running

EXAMPLE = Path(__file__).parents[3] / "examples/thermostat"


def test_the_heater_is_on_only_while_the_thermostat_runs():
    def http_call(
        caller, method, method_length, url, url_length, _, __, body, length, out, capacity, size, timeout
    ):
        def read(start, count):
            return caller["memory"].read(caller, start, start + count).decode()

        report = {"readings": {"temperature_c": 15}}
        if read(url, url_length) == "http://heater/":
            report = heater.request(
                f"{read(method, method_length)} /", json.loads(read(body, length) or "null")
            )
        data = json.dumps(report, separators=(",", ":")).encode()
        caller["memory"].write(caller, data, out)
        caller["memory"].write(caller, len(data).to_bytes(4, "little"), size)
        return 200

    device = yaml.safe_load((EXAMPLE / "devices.yaml").read_text())["devices"]["heater"]
    limit_s = device["config"]["max-on-s"]
    heater, store = Running("switch", max_on_s=limit_s), wasmtime.Store()
    module = wasmtime.Module(store.engine, (EXAMPLE / "thermostat.wasm").read_bytes())
    imports = [
        wasmtime.Func(
            store,
            each.type,
            http_call if each.name == "k32_http_call" else lambda *_: None,
            access_caller=True,
        )
        for each in module.imports
    ]
    tick = wasmtime.Instance(store, module, imports).exports(store)["k32_tick"]
    for _ in range(4):
        tick(store, 0)
        heater.run(0.4 * limit_s)
        assert heater.is_high
    heater.stays_on_for(0.6 * limit_s)
