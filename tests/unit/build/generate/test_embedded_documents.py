"""How the firmware stores its discovery and OpenAPI documents, and its decoder against zlib's encoder."""

import ctypes
import gzip
import hashlib
import random
import subprocess

import pytest
from kube32_build.generate import delta, documents

from kube32.contract import paths

DRIVER = """
#include "src/base/delta.cpp"
extern "C" void decode(uint8_t *base, size_t base_size, uint8_t *delta, uint8_t *output, size_t size) {
    kube32::apply_delta({base, base_size}, {delta, 1}, {output, size});
}
"""


def stored_share(selected):
    """The bytes in flash, as a share of what gzip makes of each document."""
    contents = [gzip.decompress(d.body) if d.is_gzip else d.body for d in selected]
    stored = {segment for d in selected for segment in d.segments}
    return sum(map(len, stored)) / sum(len(gzip.compress(content)) for content in contents)


@pytest.mark.tier("slow")
def test_segments_make_valid_gzip_and_shared_schemas_are_stored_once():
    of_groups = [d for d in documents.embedded(None) if d.path.startswith("/openapi/v3/")]
    for document in of_groups:
        content = gzip.decompress(b"".join(document.segments))
        assert hashlib.sha256(content).hexdigest().upper() == document.etag
    assert len({d.segments[0] for d in of_groups}) == 1
    with_pods = [d for d in of_groups if d.path.endswith(("api/v1", "apps/v1", "batch/v1"))]
    assert len(with_pods) == 3 and len({d.segments[1] for d in with_pods}) == 1
    assert stored_share(of_groups) < 0.55
    assert stored_share([d for d in documents.embedded(None) if not d.is_gzip]) < 0.75


@pytest.mark.tier("slow")
def test_the_decoder_reads_every_block_type_length_and_distance(tmp_path):
    (tmp_path / "driver.cpp").write_text(DRIVER)
    includes = [f"-I{paths.FIRMWARE}", f"-I{paths.FIRMWARE / 'include'}"]
    command = ["g++", "-std=c++20", "-shared", "-fPIC", *includes, "driver.cpp", "-o", "driver.so"]
    subprocess.run(command, cwd=tmp_path, check=True)
    decode = ctypes.CDLL(str(tmp_path / "driver.so")).decode
    rng = random.Random(1)
    noise = rng.randbytes(32000)
    copies = b"".join(noise[rng.randrange(31000) :][:length] + b"." for length in range(3, 300))
    skewed = bytes(min(255, int(rng.expovariate(0.3))) for _ in range(200_000))
    periods = b"".join(rng.randbytes(period) * 3 for period in range(1, 200))
    cases = [(b"", b""), (b"", b"a" * 1000), (b"abcdef", b"bcdefbcdef\xff"), (b"", noise * 2 + noise[::-1])]
    cases += [(b"", rng.randbytes(70_000)), (noise, copies), (b"", skewed), (noise + skewed, periods)]
    types = set()
    for base, data in cases:
        encoded = delta.encode(base, data)
        types.add(encoded[0] >> 1 & 3)
        output = ctypes.create_string_buffer(len(data) + 8)
        decode(base, ctypes.c_size_t(len(base)), encoded, output, ctypes.c_size_t(len(data)))
        assert output.raw == data + bytes(8)
    assert types == {0, 1, 2}
