"""What `check` and `deploy` make of `stream`, and of a route that never ends."""

import pytest
from tests.support.checking import assert_marked, findings, write

from kube32.contract import NAMES
from kube32.project import folder as project_folder
from kube32.project.manifests import PodFlags
from kube32.project.new import new_project

pytestmark = pytest.mark.tier("medium")

POD = """
apiVersion: v1
kind: Pod
metadata: {name: app, labels: {app: app}}
spec: {containers: [{name: app}]}
"""
SERVICE = """
---
apiVersion: v1
kind: Service
metadata: {name: app, annotations: {kube32.io/event-stream: "/events=own"}}
spec: {selector: {app: app}, ports: [{port: 80}]}
"""
EVENTS = "from kube32 import stream\nstream('/events', topics=['b', 'a'])\n"


def streams_of(folder, files):
    objects = project_folder.read(write(folder, files), "", PodFlags()).objects
    [service] = [obj for obj in objects if obj["kind"] == "Service"]
    return service["metadata"]["annotations"][NAMES.ann_event_stream]


def test_a_program_without_a_route_gets_a_service_with_its_streams(tmp_path):
    source = f"{EVENTS}import names\nstream(names.PATH, (names.TOPIC,))\nstream('/events', ['c'])"
    files = {"main.py": source, "names.py": "PATH, TOPIC = '/more', 'kube32.presence'"}
    assert streams_of(tmp_path / "app", files) == "/events=a,b,c;/more=kube32.presence"


def test_a_service_of_the_manifest_keeps_its_own_topics(tmp_path):
    assert streams_of(tmp_path / "app", {"main.py": EVENTS, "pod.yaml": POD + SERVICE}) == "/events=a,b,own"


def test_a_manifest_needs_a_service(tmp_path):
    [finding] = findings(write(tmp_path / "app", {"main.py": EVENTS, "pod.yaml": POD}))
    assert "stream() needs a Service" in finding["message"]


def test_mistakes_in_the_call(tmp_path):
    source = """from kube32 import stream
stream("events", ["a"])  # error: the path of a stream starts with
stream("/a;/b", ["a"])  # error: the path of a stream starts with
stream(open.__name__, ["a"])  # error: write the path of stream() as constant text
stream("/a", "news")  # error: takes a list of topics
stream("/a")  # error: takes a list of topics
stream("/a", ["a", open.__name__])  # error: write the topics of stream() as constant text
stream("/a", ["a,b"])  # error: a stream cannot carry 'a,b'
stream("/a", ["mqtt.home/door"])  # error: is no MQTT topic
"""
    assert_marked(tmp_path / "app", {"main.py": source})


def test_an_unknown_device_is_named(tmp_path):
    source = """from kube32 import stream
stream("/a", ["device.air", "device.aire"])  # warning: aire
"""
    assert_marked(
        tmp_path / "app", {"main.py": source, "devices.yaml": "devices: {air: {driver: chip-temp}}"}
    )


def test_a_route_that_never_ends_is_refused(tmp_path):
    source = """from kube32 import Response, route
def forever():
    while 1:
        for row in "ab":
            if not row:
                break
            yield row
@route("/a")
def nested(request):  # error: call stream("/events"
    def rows():
        while True:
            yield "a"
    return Response(rows(), 200, "text/event-stream")
@route("/b")
def itself(request):  # error: the response of itself never ends
    while True:
        yield "b"
@route("/c")
def shared(request):  # error: the response of shared never ends
    return forever(), 200
@route("/d")
def takes_one(request):
    return next(forever())
@route("/e")
def breaks(request):
    while True:
        yield "e"
        if request.body:
            break
@route("/f")
def catches(request):
    rows = iter("abc")
    try:
        while True:
            yield next(rows)
    except StopIteration:
        pass
"""
    assert_marked(tmp_path / "app", {"main.py": source})


@pytest.mark.parametrize(("board", "count"), [("devkit", 0), ("cardputer", 1)])
def test_a_board_without_psram_is_named(tmp_path, board, count):
    new_project(tmp_path / "app", "", "live-chart")
    found = findings(tmp_path / "app", "--board", board)
    assert ["serves no viewers" in each["message"] for each in found] == [True] * count
