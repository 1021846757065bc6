"""Measures the largest buffer that a program can hold in 60 KiB while it does its usual work.

To measure a release, run this file with that release's `host` folder and root folder on PYTHONPATH.
"""

import shutil
import tempfile
from pathlib import Path

from kube32.contract import paths
from kube32.python import program
from tests.python.project_rig import App, project

LIMIT = 60 << 10
_STEP = 64
_BUFFER = "import _k32\nbuffer = bytearray(int(_k32.getenv('BUFFER')))\n"
_DEVICE = {"DEVICE_NAME": "a", "DEVICE_INTERVAL_MS": "1000", "DEVICE_TOPIC": "a", "DEVICE_DRIVER": "a"}
_LOGGER = """
import os
for reading in range(40):
    with open({name!r}, "a") as file:
        file.write("%d,21.5\\n" % reading)
    if os.stat({name!r})[6] > 100:
        {rotate}
print("done")
"""
_LOGGERS = {
    "logger": _LOGGER.format(name="log.csv", rotate="os.remove('log.csv')"),
    "logger without settings": _LOGGER.format(name="log.csv", rotate="os.remove('log.csv')"),
    "logger with a folder": _LOGGER.format(name="logs/log.csv", rotate="os.remove('logs/log.csv')"),
    "logger that lists": _LOGGER.format(name="log.csv", rotate="os.remove(os.listdir()[0])"),
    "logger that renames": _LOGGER.format(name="log.csv", rotate="os.rename('log.csv', 'old.csv')"),
    "logger that iterates": _LOGGER.format(name="log.csv", rotate="[os.remove(e[0]) for e in os.ilistdir()]"),
    "logger without os": "for n in range(40):\n    with open('log.csv', 'a') as f: f.write('1')\nprint('done')",
}
_TEMPLATES = ("http", "sensor", "screen", "driver")
PROGRAMS = (*_TEMPLATES, *_LOGGERS)


class _Board(App):
    def k32_i2c_setup(self, *_):
        return 1

    def k32_i2c_transfer(self, *_):
        return 0

    esp32_gpio_set_mode = esp32_gpio_read = k32_i2c_transfer


def _source_of(name):
    if name in _LOGGERS:
        return _LOGGERS[name]
    return (paths.ROOT / f"host/kube32/sdk/templates/projects/python/{name}.py.j2").read_text()


def _works(name, app):
    if name in _LOGGERS:
        return app.run(1000).log == ["done"]
    app.keys += "abc"
    if app.run(1500).log or app.exit_code is not None:
        return False
    return name == "screen" or all(app.request("GET /")[0] == 200 for _ in range(5))


def largest_buffer(name, folder):
    source, code = _BUFFER + _source_of(name), None
    if name == "driver":
        wanted = project(folder / "app", "", files={"own.py": source})
        code = program.read(folder / "app/own.py").compact.packed()
    else:
        has_storage = name in _LOGGERS and name != "logger without settings"
        wanted = project(folder / "app", source, "storage: true" * has_storage)

    def holds(size):
        shutil.rmtree(folder / "node", ignore_errors=True)
        env = _DEVICE | {"I2C_ADDR": "72"} if code else {}
        app = _Board(
            wanted,
            folder / "node",
            code=code,
            memory=LIMIT,
            env=env | {"BUFFER": str(size), "DEVICE_ABI": "5"},
        )
        works = _works(name, app)
        assert works or size, app.log
        app.instance.close()
        return works

    holds(0)
    low, high = 0, LIMIT // _STEP
    while high - low > 1:
        middle = (low + high) // 2
        low, high = (middle, high) if holds(middle * _STEP) else (low, middle)
    return low * _STEP


if __name__ == "__main__":
    for each in PROGRAMS:
        with tempfile.TemporaryDirectory() as temporary:
            print(f"{each}: {largest_buffer(each, Path(temporary))}", flush=True)
