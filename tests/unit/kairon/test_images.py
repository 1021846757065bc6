"""A downloaded image is used only if it is complete."""

import hashlib

import pytest

from kairon.node.images import Images
from kube32.client.queue import NotYet

pytestmark = pytest.mark.tier("medium")


async def test_a_truncated_download_is_fetched_again(tmp_path, monkeypatch):
    digest = hashlib.sha256(b"a whole image").hexdigest()
    (tmp_path / "downloads").mkdir()
    (tmp_path / "downloads" / digest).write_bytes(b"a who")

    async def download(url, digest, path):
        path.write_bytes(b"a whole image")

    images = Images(tmp_path, "a")
    monkeypatch.setattr(images, "_download", download)
    wanted = {"source": {"httpURL": "http://images.invalid/a"}, "digest": f"sha256:{digest}"}
    with pytest.raises(NotYet):
        await images.path(wanted)
    await images._downloads[wanted["digest"]]
    assert (tmp_path / await images.path(wanted)).read_bytes() == b"a whole image"
    await images.close()
