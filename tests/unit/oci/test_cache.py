"""A pulled tag stays usable without its registry, also after a restart, for the pods that may use it."""

import base64
import hashlib
import json
from types import SimpleNamespace

import pytest
from tests.unit.controllers.peers import DIGEST, WASM, Cell
from tests.unit.oci.mock_registry import AUTH

from kube32.client.ownership import Owner
from kube32.oci import registry
from kube32.oci.cache import ModuleCache
from kube32.oci.reference import OciError

pytestmark = pytest.mark.tier("medium")


NEWER = WASM + b"\0\2\1x"  # with a custom section


@pytest.fixture
async def site(tmp_path, monkeypatch):
    """Each pull uses a new cache, as after a restart. The registry serves `module`; None is an outage."""
    cell, state = await Cell.make(tmp_path), SimpleNamespace(module=WASM)

    def resolve(*_):
        if state.module is None:
            raise OciError("offline")
        return registry.Layer(hashlib.sha256(state.module).hexdigest(), len(state.module))

    async def pull(image="oci://r/app:1", secret="", policy="IfNotPresent"):
        spec = {"imagePullSecrets": [{"name": secret}] if secret else []}
        cache = ModuleCache(cell.pods, Owner("a pull", {"by": "test"}), "oci", 1000)
        pod = {"metadata": {"namespace": "default"}, "spec": spec}
        return await cache.pull(cell.client, pod, {"image": image, "imagePullPolicy": policy})

    monkeypatch.setattr(registry, "resolve", resolve)
    monkeypatch.setattr(registry, "download", lambda *_: state.module)
    state.pull, state.client = pull, cell.client
    yield state
    await cell.close()


async def test_a_tag_is_remembered_with_its_latest_module(site):
    assert await site.pull() == DIGEST
    for module in (NEWER, WASM):
        site.module = module
        assert await site.pull(policy="Always") == (expected := hashlib.sha256(module).hexdigest())
        site.module = None
        assert await site.pull() == await site.pull(policy="Never") == expected
    for other in ({"image": "oci://r/app:2"}, {"policy": "Always"}):
        with pytest.raises(OciError, match="offline"):
            await site.pull(**other)


async def test_a_private_module_still_needs_its_secret(site):
    for name, auth in (("login", AUTH), ("guess", "YTpi")):
        config = base64.b64encode(json.dumps({"auths": {"r": {"auth": auth}}}).encode()).decode()
        metadata = {"name": name, "namespace": "default"}
        await site.client.create(
            "Secret",
            {
                "apiVersion": "v1",
                "kind": "Secret",
                "metadata": metadata,
                "data": {".dockerconfigjson": config},
            },
        )
    await site.pull(secret="login")
    site.module = None
    assert await site.pull(secret="login") == DIGEST
    for secret in ("", "guess"):
        with pytest.raises(OciError, match="offline"):
            await site.pull(secret=secret)
