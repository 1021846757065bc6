"""kube32-cli install, against a local server."""

import hashlib
import json
import threading
from http.server import BaseHTTPRequestHandler, HTTPServer

import pytest
from click.testing import CliRunner

from kube32.cli.command import app
from kube32.python import program
from kube32.python.source import packages


class Site:
    def __init__(self, project):
        self.project, self.pages = project, {}

    def publish(self, name, version="latest", **files):
        digests = {module: hashlib.sha256(data).hexdigest()[:8] for module, data in files.items()}
        self.pages |= {f"/file/{digest[:2]}/{digest}": files[module] for module, digest in digests.items()}
        self.pages[f"/package/py/{name}/{version}.json"] = {
            "hashes": [[f"{m}.py", d] for m, d in digests.items()]
        }

    def run(self, *arguments):
        options = ["--project", str(self.project), "--index", self.url]
        return CliRunner().invoke(app, ["install", *arguments, *options], catch_exceptions=False)

    def refusal(self, *arguments):
        result = self.run(*arguments)
        assert result.exit_code != 0
        return result.output

    def install(self, *arguments):
        result = self.run(*arguments)
        assert result.exit_code == 0, result.output
        lib = self.project / "lib"
        return {file.relative_to(lib).as_posix(): file.read_bytes() for file in lib.rglob("*.py")}


@pytest.fixture
def site(tmp_path, monkeypatch):
    made = Site(tmp_path / "app")
    made.project.mkdir()

    class Handler(BaseHTTPRequestHandler):
        def do_GET(self):
            page = made.pages.get(self.path)
            self.send_response_only(404 if page is None else 200)
            self.end_headers()
            if page is not None:
                self.wfile.write(page if isinstance(page, bytes) else json.dumps(page).encode())

    with HTTPServer(("127.0.0.1", 0), Handler) as server:
        made.url = f"http://127.0.0.1:{server.server_port}"
        monkeypatch.setenv("no_proxy", "127.0.0.1")
        monkeypatch.setitem(packages._HOSTS, "github", made.url + "/{repository}/{version}/{path}")
        threading.Thread(target=server.serve_forever, args=(0.01,)).start()
        yield made
        server.shutdown()


def test_a_package_comes_with_its_dependencies_and_is_deployed(site):
    site.publish("base", "1.0", base=b"x = 1", onewire=b"import _onewire")
    site.pages["/me/part/v2/package.json"] = {
        "urls": [["part/__init__.py", "github:me/part/src/a.py"], ["part/b.py", "src/b.py"]],
        "deps": [["base", "1.0"], ["github:me/part", "v2"]],
    }
    site.pages |= {
        "/me/part/v2/src/a.py": b"from . import b",
        "/me/part/v2/src/b.py": b"import base, onewire",
    }
    assert site.install("github:me/part@v2").keys() == {"base.py", "part/__init__.py", "part/b.py"}
    (site.project / "main.py").write_text("import part")
    assert "base.py" in program.read(site.project / "main.py").modules


def test_local_folders_and_files(site, tmp_path):
    files = {
        "a/package.json": '{"urls": [["one.py", "x.py"]]}',
        "a/x.py": "1",
        "b/__init__.py": "2",
        "c.py": "3",
    }
    for name, text in files.items():
        (tmp_path / name).parent.mkdir(exist_ok=True)
        (tmp_path / name).write_text(text)
    installed = site.install(*(str(tmp_path / name) for name in ("a", "b", "c.py")))
    assert installed == {"one.py": b"1", "b/__init__.py": b"2", "c.py": b"3"}


def test_an_edited_file_is_replaced_only_on_request(site):
    site.publish("a", a=b"1")
    assert site.install("a") == site.install("a") == {"a.py": b"1"}
    (site.project / "lib/a.py").write_text("mine")
    assert "pass --force" in site.refusal("a")
    assert (site.project / "lib/a.py").read_text() == "mine"
    assert site.install("a", "--force") == {"a.py": b"1"}


@pytest.mark.parametrize(
    ("manifest", "message"),
    [
        (None, "status 404"),
        (b"<html>", "invalid JSON"),
        ({"urls": ["a.py"]}, "list of pairs"),
        ({"urls": [["../main.py", "/file/00/0000"]]}, "not a valid path"),
        ({"urls": [["a.mpy", "/file/00/0000"]]}, "needs its source"),
        ({"urls": [["good.py", "/file/00/0000"]]}, "a different good.py"),
        ({"hashes": [["a.py", "0000"]]}, "does not match its hash"),
        ({"deps": [["./local.py", ""]]}, "is not a package name"),
    ],
)
def test_a_bad_package_installs_nothing(site, manifest, message):
    site.publish("good", good=b"1")
    site.pages |= {"/package/py/bad/latest.json": manifest, "/file/00/0000": b"2"}
    assert message in site.refusal("good", "bad")
    assert not list(site.project.iterdir())


def test_codeberg_gives_every_file_in_the_same_version(site, monkeypatch):
    monkeypatch.setitem(
        packages._HOSTS, "codeberg", packages._HOSTS["codeberg"].replace("https://codeberg.org", site.url)
    )
    site.pages["/api/v1/repos/me/part/raw/package.json?ref=v2"] = {"urls": [["a.py", "src/a.py"]]}
    site.pages["/api/v1/repos/me/part/raw/src/a.py?ref=v2"] = b"2"
    assert site.install("codeberg:me/part@v2") == {"a.py": b"2"}


@pytest.mark.parametrize(
    ("module", "code", "warning"),
    [
        ("time", b"from utime import *\ndef strftime(a, b): pass", None),
        (
            "a",
            b"import os, other\nos.path.join, os.uname, other.os.x\ntry: import _thread\nexcept: pass",
            None,
        ),
        ("time", b"def strftime(): pass\ndef strptime(): pass", "the built-in time has no strptime\n"),
        ("a", b"\nimport threading", "a.py:2: there is no module threading; use asyncio, or _thread"),
        ("a", b"import uos\ndef f(): uos.mount()", "uses os.mount will fail"),
        ("a", b"@micropython.asm_thumb\ndef f(): pass", "a.py:2: a call of f will fail"),
        ("a", b"def f(:", "a.py:1: SyntaxError"),
    ],
)
def test_what_a_package_lacks_is_named(site, module, code, warning):
    site.publish("part", other=b"", **{module: code})
    result = site.run("part")
    assert result.exit_code == 0
    assert warning in result.output if warning else "warning" not in result.output
