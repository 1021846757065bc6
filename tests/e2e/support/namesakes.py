"""Programs that have the names of Devices, and that record every request which reaches them."""

import json

from tests.e2e.support.desk import CORE

NAMESAKE = """
from kube32 import route
seen = []

@route("/seen")
def tell(request):
    return seen

@route("/", methods=("GET", "POST"))
def index(request):
    seen.append(request.method)
    del seen[:-20]
    return %s
"""
SECRET = {"code": "4711", "ok": True}


def deploy_program(house, name, response=SECRET, code=NAMESAKE):
    """Returns what deploy prints."""
    folder = house.cluster.folder / "projects" / name
    folder.mkdir(parents=True, exist_ok=True)
    (folder / "main.py").write_text(code % (response,) if code is NAMESAKE else code)
    return house.cluster.cli("deploy", str(folder), code=None)


def ask_program(house, service, path=""):
    def attempt():
        status, _, body = house.cluster.http("GET", f"{CORE}/services/{service}/proxy/{path}")
        return status == 200 and [json.loads(body)]

    return house.cluster.until(f"{service} responds", attempt)[0]


def selectors(house):
    """The UID and the selector of each Service."""
    return {
        name: (service["metadata"]["uid"], service["spec"].get("selector"))
        for name, service in house.items(f"{CORE}/services").items()
    }


def take_service(house, name, program):
    """As kubectl apply would, and as deploy did up to 0.6.0. The Service keeps its owner."""
    patch = {"spec": {"selector": {"kube32.io/device": None, "app": program}}}
    house.cluster.kubectl("patch", "service", name, "--type=merge", "-p", json.dumps(patch))
