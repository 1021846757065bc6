"""A client of a project's page, and the README's project with one."""

import gzip
import http.client
import json
import math
import re
from contextlib import closing
from dataclasses import replace
from urllib.parse import urlsplit

from kube32.page.format import CONTENT_TYPE, STEPS
from kube32.page.history import History
from tests.conftest import ROOT
from tests.e2e.support.desk import CORE
from tests.patience import PATIENCE_S
from tests.support.page_requests import mac, signed

PASSWORD = "warm enough"
HEATER_PIN = 15
OLD_VALUE, GAP = 17.0, range(100, 120)


def row(device, reading):
    """The selector of a row."""
    return f'[data-of="default/{device}"][data-entity="{reading}"]'


def readme_file(name):
    readme = (ROOT / "README.md").read_text(encoding="utf-8")
    return re.search(f"# heating/{name}\n(.*?)```", readme, re.DOTALL)[1]


def heating(house, page="true", rules=None, password=PASSWORD):
    """Writes the project, and returns its folder."""
    devices = f"page: {page}\n" * bool(page) + readme_file("devices.yaml")
    folder = house.write("heating", devices, rules or readme_file("rules.yaml"))
    secrets = house.cluster.folder / "projects/heating/secrets.yaml"
    secrets.unlink(missing_ok=True)
    if password:
        secrets.write_text(f"PAGE_PASSWORD: '{password}'\n")
    return folder


def import_a_day(house, phone, series_count=1):
    """Gives the first series of a new pod a history with one gap."""
    (pod,) = house.items(f"{CORE}/pods?labelSelector=app.kubernetes.io/component%3Dproject-page").values()
    day = tuple(math.nan if step in GAP else OLD_VALUE for step in range(STEPS))
    history = phone.history()
    history = replace(history, means=[day] * len(history.means))
    for body in history.imports_for(history.legend["series"])[:series_count]:
        path = f"{CORE}/pods/{pod['metadata']['name']}/proxy/?import"
        first_line = f"{pod['metadata']['uid']}\n".encode()
        assert house.cluster.http("POST", path, first_line + body, {"Content-Type": CONTENT_TYPE})[0] == 200


class Phone:
    def __init__(self, output_of_deploy, key=""):
        self.url, self.key = re.search(r"^page: (\S+)", output_of_deploy, re.MULTILINE)[1], key

    def request(self, method, target, body=None):
        """The status, or 0 without a response, and the body."""
        with closing(http.client.HTTPConnection(urlsplit(self.url).netloc, timeout=PATIENCE_S)) as connection:
            try:
                connection.request(method, target, body, {"Content-Type": CONTENT_TYPE})
                response = connection.getresponse()
                return response.status, response.read()
            except ConnectionError, http.client.IncompleteRead:
                return 0, b""

    def ask(self, operation, rest=b"", credential=None):
        key = self.key if credential is None else credential
        while True:
            status, nonce = self.request("POST", "/?nonce") if key else (404, b"")
            if status in (401, 404):  # a stored page of 0.9.0 takes the credential as text
                return self.request("POST", f"/?{operation}", f"{key}\n".encode() + rest)
            if status != 200:
                return status, nonce
            query, body = signed(key, operation, nonce, rest)
            if (response := self.request("POST", f"/?{query}", body)) != (401, b"stale"):
                return response

    def wait(self, cluster):
        cluster.until("the page is served", lambda: self.request("GET", "/")[0] == 200)
        return self

    def log_in(self, password=PASSWORD):
        status, salt = self.ask("login", credential=password)
        assert status == 200, salt
        is_stored_page = self.request("POST", "/?nonce")[0] == 401
        self.key = salt.decode() if is_stored_page else mac(password, salt)
        return self

    def command(self, device, **action):
        return self.ask("command", f"{device}\n{json.dumps({'action': 'set'} | action)}".encode())

    def project(self):
        return json.loads(gzip.decompress(self.ask("project")[1]))

    def history(self):
        return History.parse(self.ask("history")[1])
