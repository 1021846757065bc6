"""Measures the largest buffer that a program can hold in 60 KiB while it does its usual work.

To measure a release, run this file with that release's `host` folder and root folder on PYTHONPATH.
"""

import shutil
import tempfile
import textwrap
from pathlib import Path

from tests.unit.python.project_rig import App, project
from tests.unit.python.rig import http_server
from tests.unit.python.socket_programs import SERVERS
from tests.unit.python.socket_rig import SocketPod

from kube32.contract import paths
from kube32.python import program

LIMIT = 60 << 10
_STEP = 64
_FRAGMENTED_STEPS = 4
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
_CLIENT = """
import socket{imports}
link = socket.socket()
link.connect(("db.example", 443))
{wrap}
link.write("ping")
print(link.readline().decode().strip())
"""
_ASYNCIO_CLIENT = """
import asyncio
async def main():
    reader, writer = await asyncio.open_connection("db.example", 443{options})
    await writer.awrite("ping")
    print((await reader.readline()).decode().strip())
asyncio.run(main())
"""
_VERIFIED = """context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
context.verify_mode, context.check_hostname = ssl.CERT_REQUIRED, True
context.load_verify_locations(cadata=b"0root")
link = context.wrap_socket(link, server_hostname="db.example")"""
_CLIENTS = {
    "requests client": "import requests\nprint(requests.get('http://db.example', headers={'A': 'b'}).text)",
    "tcp client": _CLIENT.format(imports="", wrap=""),
    "ssl client": _CLIENT.format(imports=", ssl", wrap="link = ssl.wrap_socket(link)"),
    "verifying client": _CLIENT.format(imports=", ssl", wrap=_VERIFIED),
    "tls client": _CLIENT.format(
        imports=", tls", wrap="link = tls.SSLContext(0).wrap_socket(link, server_hostname='db.example')"
    ),
    "asyncio client": _ASYNCIO_CLIENT.format(options=""),
    "asyncio client with ssl": _ASYNCIO_CLIENT.format(options=", ssl=True"),
}
_SERVERS = {f"{style} server": textwrap.dedent(source) for style, source in SERVERS.items()}
_TEMPLATES = ("http", "sensor", "screen", "driver")
PROGRAMS = (*_TEMPLATES, *_LOGGERS, *_CLIENTS, *_SERVERS)


class _Board(App, SocketPod):
    def k32_i2c_setup(self, *_):
        return 1

    def k32_i2c_transfer(self, *_):
        return 0

    answer = staticmethod(http_server([], lambda call: (200, b"done")))
    esp32_gpio_set_mode = esp32_gpio_read = k32_i2c_transfer


def _source_of(name):
    if source := (_LOGGERS | _CLIENTS | _SERVERS).get(name):
        return source
    return (paths.ROOT / f"host/kube32/sdk/templates/projects/python/{name}.py.j2").read_text()


def _works(name, app):
    if name in _LOGGERS or name in _CLIENTS:
        return app.run(1000).log == ["done"]
    if name in _SERVERS:
        clients = [app.arrive(80, b"GET / HTTP/1.0\r\n\r\n") for _ in range(5)]
        return not app.run(1000).log and all(client.is_closed for client in clients)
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
            greeting=[b"done\n"],
            env=env | {"BUFFER": str(size)},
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
    # Fragmentation can make a size fail although a slightly larger one fits.
    larger = [size for size in range(high + 1, high + _FRAGMENTED_STEPS) if holds(size * _STEP)]
    return max(larger, default=low) * _STEP


if __name__ == "__main__":
    for each in PROGRAMS:
        with tempfile.TemporaryDirectory() as temporary:
            print(f"{each}: {largest_buffer(each, Path(temporary))}", flush=True)
