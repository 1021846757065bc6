"""The first inputs of firmware/fuzz/fuzz_api.cpp, for each of its parsers."""

from random import Random

from kube32.api.schema import protobuf
from kube32.contract import resource_of
from tests import api_requests as generate
from tests.contract.admission.generator import SAMPLES, sample, to_protobuf

EACH = 30


def _samples():
    return [(resource_of(kind), sample(kind, "a")) for kind in SAMPLES]


def _input(first_line, *bodies):
    return f"{first_line}\n".encode() + b"\0".join(map(generate.encoded, bodies))


def routes():
    rng = Random(1)
    paths = rng.sample(list(generate.paths()), EACH) + ["/apis", "/openapi/v3", "/api/v1/pods?watch=1&"] * 3
    for resource, _ in _samples():
        paths += [resource.collection_path("default"), resource.object_path("default", "a")]
    return [
        f"{method} {path}?{generate.query(rng)} HTTP/1.1\r\nAccept: {rng.choice(generate.ACCEPTS)}\r\n"
        f"Authorization: Bearer {user}\r\nContent-Length: 2\r\n\r\n{{}}".encode()
        for path in paths
        for method, user in (
            ("GET", "admin"),
            ("GET", "system:node:a"),
            (rng.choice(generate.METHODS), "admin"),
        )
    ]


def selectors():
    kinds = {"labelSelector": generate.label_selector, "fieldSelector": generate.field_selector}
    return [
        _input(f"pods {name}", make(Random(n)).encode()) for name, make in kinds.items() for n in range(EACH)
    ]


def patches():
    return [
        *(
            _input(f"deployments {kind}", make(Random(n)))
            for kind, make in generate.PATCHES.items()
            for n in range(EACH)
        ),
        *(_input(f"{resource.plural} strategic-merge", obj) for resource, obj in _samples()),
    ]


def schema():
    return [_input(resource.plural + part, obj) for resource, obj in _samples() for part in ("", "/status")]


def protobuf_bodies():
    return [
        _input(resource.plural, to_protobuf(resource, obj))
        for resource, obj in _samples()
        if protobuf.fields_of(resource.kind, resource.kind)
    ]


def apply():
    rng = Random(2)
    return [
        *(_input("deployments", *(generate.apply_patch(rng) for _ in range(4))) for _ in range(EACH)),
        *(_input(resource.plural, obj, obj) for resource, obj in _samples()),
    ]


PARSERS = {
    "routes": routes,
    "selectors": selectors,
    "patches": patches,
    "protobuf": protobuf_bodies,
    "schema": schema,
    "apply": apply,
}
