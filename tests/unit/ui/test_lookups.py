"""The URLs of Services, and the restores that the page lists."""

from types import SimpleNamespace

from kube32.ui.feed import Feed
from kube32.ui.lookups import LOOKUPS


async def look_up(kind, **objects):
    async def listed(wanted, namespace, **_):
        return SimpleNamespace(items=objects[wanted])

    feed = Feed()
    feed.put("node", "a", {"ready": False, "address": "10.0.0.1"})
    feed.put("node", "b", {"ready": True, "address": "fd00::2"})
    return await LOOKUPS[kind][0](SimpleNamespace(list=listed), feed, "")


def named(name, **fields):
    return {"metadata": {"namespace": "default", "name": name}, **fields}


async def test_a_service_has_the_urls_of_its_ingress_paths_and_node_ports():
    def rule(host, path, service):
        return {"host": host, "http": {"paths": [{"path": path, "backend": {"service": {"name": service}}}]}}

    rules = [
        rule("", "/a b", "web"),
        rule("x.local", "/", "web"),
        rule("*.local", "/", "web"),
        rule("", "/o", "o"),
    ]
    status = {"loadBalancer": {"ingress": [{"ip": "10.0.0.9", "ports": [{"port": 80}]}]}}
    found = await look_up(
        "service",
        Ingress=[
            named("home", spec={"rules": rules}, status=status),
            named("unserved", spec={"rules": rules}),
        ],
        Service=[
            named("web", spec={"selector": {"app": "web"}, "ports": [{"nodePort": 30001}]}),
            named("inner", spec={"selector": {"app": "web"}, "ports": [{"port": 80}]}),
        ],
    )
    assert {name: item["urls"] for name, item in found.items()} == {
        "default/web": ["http://10.0.0.9/a%20b", "http://x.local/", "http://[fd00::2]:30001/"]
    }


async def test_only_restores_from_a_checkpoint_are_listed():
    pod = {"name": "thermostat"}
    events = [
        named("a", involvedObject=pod, message="Restored on home from checkpoint t-1, 4s old"),
        named(
            "b", involvedObject=pod, message="Resumed container c from the state saved when node home stopped"
        ),
    ]
    found = await look_up("restore", Event=events)
    assert [(item["pod"], item["message"]) for item in found.values()] == [
        ("thermostat", events[0]["message"])
    ]
