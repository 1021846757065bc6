"""Seeded generators of API requests, for comparing the two control planes and as seeds for the fuzzer."""

import json
from itertools import product

METHODS = ("GET", "HEAD", "POST", "PUT", "PATCH", "DELETE", "OPTIONS")
TABLE = "application/json;as=Table;v=v1;g=meta.k8s.io"
ACCEPTS = (
    *(
        "*/*",
        "text/html",
        TABLE,
        f"application/json;q=0.5, {TABLE}",
        f"{TABLE};q=0",
        "application/json;as=Other",
    ),
    'application/vnd.kubernetes.protobuf, application/json;as="PartialObjectMetadata";v=v1beta1;g=meta.k8s.io',
)
_PARAMETERS = {
    "limit": ("1", "0", "-1", "x", "9" * 19),
    "continue": ("x", "e30", "eyJydiI6MSwibGFzdCI6ImEiLCJzZWVuIjoxfQ"),
    "resourceVersion": ("0", "1", "x", "9" * 12),
    "resourceVersionMatch": ("Exact", "NotOlderThan", "x"),
    "sendInitialEvents": ("true", "false"),
    "includeObject": ("None", "Object", "x"),
    "dryRun": ("x", ""),
    "gracePeriodSeconds": ("-3", "x"),
    "propagationPolicy": ("Orphan", "Foreground", "x"),
    "orphanDependents": ("true", "false"),
}


def some(rng, items, most=3):
    return rng.sample(list(items), rng.randint(0, min(most, len(items))))


def paths():
    """Paths that name no existing object."""
    roots = ("/api/v1", "/api/v1/namespaces/none", "/api/v1/namespaces/", "/apis/kube32.io/v1", "/apis/x/v2")
    resources = ("pods", "endpoints", "nodes", "namespaces", "join", "bindings", "other", "")
    rests = (
        "/x",
        "/",
        "/x/status",
        "/x/status/y",
        "/x/exec",
        "/x/other",
        "/%2F",
        "/%2e%2e",
        "/%ff",
        "/%zz",
        "/%0a",
    )
    yield from (f"{root}/{resource}{rest}" for root, resource, rest in product(roots, resources, rests))
    yield from ("/healthz?verbose", "/other", "/apis/x", "/openapi/v9", "/api/v1/namespaces/none/endpoints")


def query(rng):
    return "&".join(f"{name}={rng.choice(_PARAMETERS[name])}" for name in some(rng, _PARAMETERS))


def label_selector(rng):
    terms = (
        "app=a",
        "app==b",
        "app!=a",
        "n>1",
        "n<3",
        "!n",
        "n",
        "app in (a, b)",
        "n notin (1,)",
        "app=",
        "x.io/y",
    )
    return _damaged(rng, ",".join(some(rng, terms)), "=!(),<> -/_")


def field_selector(rng):
    terms = (
        "metadata.name=a",
        "metadata.name!=b",
        "metadata.namespace==x",
        r"metadata.name!=a\,b",
        "spec.x=1",
    )
    return _damaged(rng, ",".join(some(rng, terms, 2)), "=!,\\")


def _damaged(rng, text, letters):
    at = rng.randint(0, len(text))
    return (
        text[:at] + rng.choice([*letters, ""]) + text[at + rng.randint(0, 1) :]
        if rng.random() < 0.6
        else text
    )


def deployment(rng):
    """A Deployment without replicas, with a random choice of maps, keyed lists, sets and nested objects."""

    def labels():
        return {key: rng.choice("112") for key in some(rng, "xyz")}

    def container(name):
        optional = {
            "env": [{"name": key, "value": rng.choice("112")} for key in some(rng, "ABCDE", 5)],
            "ports": [{"containerPort": port} for port in some(rng, (80, 81))],
            "args": some(rng, "ab"),
            "readinessProbe": {"httpGet": {"port": 80}},
            "resources": rng.choice([{}, {"limits": {"memory": "64Ki"}}]),
        }
        return {"name": name, "image": "m", **dict(some(rng, optional.items()))}

    optional = {
        "labels": labels(),
        "annotations": labels(),
        "finalizers": some(rng, ("x.io/a", "x.io/b", "x.io/c")),
    }
    return {
        "apiVersion": "apps/v1",
        "kind": "Deployment",
        "metadata": {"name": "a", **dict(some(rng, optional.items()))},
        "spec": {
            "replicas": 0,
            "selector": {"matchLabels": {"app": "a"}},
            "template": {
                "metadata": {"labels": {"app": "a", **labels()}},
                "spec": {"containers": [container("c")], **dict(some(rng, [("nodeSelector", labels())]))},
            },
        },
    }


def json_patch(rng):
    env = "/spec/template/spec/containers/0/env"
    pointers = (
        *(f"{env}/{index}" for index in ("0", "1", "-", "01", "9", "0/name", "0/name/x")),
        *("", "x", None, env, "/metadata/labels", "/metadata/labels/x", "/metadata/labels/a.io~1b", "/~01"),
    )
    values = ("1", {"name": "Z"}, {"x": "1"}, None)
    operations = ("add", "add", "remove", "replace", "move", "copy", "test", "other")
    return [
        {"op": rng.choice(operations), "path": rng.choice(pointers), "from": rng.choice(pointers)}
        | ({"value": rng.choice(values)} if rng.random() < 0.9 else {})
        for _ in range(rng.randint(1, 2))
    ]


def merge_patch(rng):
    patch = deployment(rng)
    place = rng.choice(list(_objects(patch)))
    place.update(dict.fromkeys(some(rng, place, 1)))
    return patch


def strategic_patch(rng):
    patch = deployment(rng)
    container = patch["spec"]["template"]["spec"]["containers"][0]
    container["$setElementOrder/env"] = [{"name": name} for name in some(rng, "ABCDE", 5)]
    patch["metadata"]["$deleteFromPrimitiveList/finalizers"] = some(rng, ("x.io/a", "x.io/b"))
    place = rng.choice(list(_objects(patch)))
    directives = [("$patch", word) for word in ("replace", "delete", "merge", "x")]
    directives += [("$retainKeys", keys) for keys in (list(place), [], 1)] + [("$x", 1), ("name", None)]
    place.update(some(rng, directives, 1))
    return patch


def apply_patch(rng):
    patch = deployment(rng)
    if rng.random() < 0.15:
        faults = [
            ("other", 1),
            ("env", [{}, 1]),
            ("env", [{"name": "A"}] * 2),
            ("finalizers", ["x.io/a"] * 2),
        ]
        rng.choice(list(_objects(patch))).update([rng.choice(faults)])
    return patch


def _objects(value):
    if isinstance(value, dict):
        yield value
    if isinstance(value, dict | list):
        for inner in value.values() if isinstance(value, dict) else value:
            yield from _objects(inner)


def encoded(body):
    return body if body is None or isinstance(body, bytes) else json.dumps(body).encode()


PATCHES = {"json": json_patch, "merge": merge_patch, "strategic-merge": strategic_patch}
