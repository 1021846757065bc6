"""No module, snapshot, journal, JSON or request that anybody sends harms the firmware: libFuzzer with the address and
undefined behaviour sanitizers, from the golden files and examples.

KUBE32_FUZZ_SECONDS is how long each target runs (default 5); what was found is kept below build/fuzz.

Covers firmware/src/formats, firmware/src/json, firmware/src/mqtt, firmware/src/net and firmware/src/wasm.
"""

import gzip
import os
import shutil
import subprocess
from functools import cache
from pathlib import Path

import pytest
from cryptography.hazmat.primitives.serialization import Encoding
from cryptography.x509 import load_pem_x509_csr
from kube32_build.compile.build import ROOT, build

from kube32.api.identity.pki import make_request
from kube32.console.errors import UserError
from tests.contract import constant_segments
from tests.contract.differential.batch import batch
from tests.contract.modules_gen import generate
from tests.contract.pods import GOLDEN
from tests.fuzz.api_seeds import PARSERS
from tests.fuzz.mqtt_seeds import streams
from tests.fuzz.tls_seeds import records

SECONDS = int(os.environ.get("KUBE32_FUZZ_SECONDS", "5"))
# The first test compiles the whole node with sanitizers.
pytestmark = [pytest.mark.tier("nightly"), pytest.mark.timeout(3600 + SECONDS)]
# It needs the whole node compiled, which takes longer than all others together.
LARGE = "fuzz_kubelet"
CORPUS = ROOT / "build" / "fuzz"
# Geometry 3 of the target, which is that of the golden journals.
GOLDEN_GEOMETRY = b"\x03\x00"
# What an API server asks a kubelet for, of the pod that the target has.
REQUESTS = [
    "GET /proxy/b/a/count?x=%20 HTTP/1.1\r\n\r\n",
    "POST /proxy/b/a/ HTTP/1.1\r\nContent-Length: 3\r\n\r\nabcGET /pods HTTP/1.1\r\n\r\n",
    "POST /checkpoint/b/a/c?leave=frozen&checkpoint=x&uid=y&timeoutMs=1000 HTTP/1.1\r\n\r\n"
    "POST /thaw/b/a/c HTTP/1.1\r\n\r\n",
    "POST /checkpoint/b/a/c HTTP/1.1\r\n\r\nGET /blockers/b/a/c HTTP/1.1\r\n\r\n",
    "GET /containerLogs/b/a/c?follow=true&tailLines=3&sinceTime=2026-01-01T00:00:00.5Z&timestamps=1 HTTP/1.1\r\n\r\n",
    "GET /containerLogs/b/a/c?limitBytes=5&sinceSeconds=9 HTTP/1.1\r\n\r\nGET /stats HTTP/1.1\r\n\r\n",
    "GET .containerLogs/b/a/c?follow=true HTTP/1.1\r\n\r\nGET /%63ontainerLogs/b/a/c?follow=1 HTTP/1.1\r\n\r\n",
    "GET /containerLogs/b/a/c?follow=true HTTP/1.1\r\nContent-Length: 3\r\n\r\nabcGET /pods\r\n\r\n",
    "POST /events/b/topic?pod=a HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n3;x=y\r\nabc\r\n0\r\n\r\n",
    "GET /healthz HTTP/1.0\r\nConnection: keep-alive\r\n\r\n",
]
ANSWERS = [
    "HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\n{}HTTP/1.1 204 No Content\r\n\r\n",
    "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\nA\r\n0123456789\r\n0\r\nTrailer: z\r\n\r\n",
    "HTTP/1.0 404 \r\n\r\nuntil the end",
]
SEEDS = {
    **{f"fuzz_api-{parser}": seeds for parser, seeds in PARSERS.items()},
    "fuzz_module": lambda: [
        *(path.read_bytes() for path in sorted(ROOT.glob("examples/*/*.wasm"))),
        *(path.read_bytes() for path in sorted(GOLDEN.glob("*.wasm"))),
        *(generate(seed) for seed in range(30)),
        *constant_segments.seeds(),
    ],
    "fuzz_native": lambda: [
        *SEEDS["fuzz_module"](),
        *(batch(range(seed, seed + 1)).wasm for seed in range(1, 100)),
    ],
    "fuzz_k32s": lambda: [path.read_bytes() for path in sorted(GOLDEN.glob("*.k32s"))],
    "fuzz_k32l": lambda: [
        GOLDEN_GEOMETRY + gzip.decompress(path.read_bytes()) for path in sorted(GOLDEN.glob("*.k32l.gz"))
    ],
    "fuzz_mdns": lambda: [
        b"\0\7\0\0\0\2\0\0\0\0\0\0\1x\5local\0\0\1\0\1\6devkit\xc0\x0e\0\1\0\1",
        b"\0\7\x84\0\0\0\0\1\0\0\0\0\6devkit\5local\0\0\1\0\1\0\0\0\1\0\4abcd",
    ],
    "fuzz_x509": lambda: [
        load_pem_x509_csr(make_request("a", names)[1].encode()).public_bytes(encoding)
        for names in ([], ["127.0.0.1", "::1", "a.node.kube32"])
        for encoding in (Encoding.DER, Encoding.PEM)
    ],
    "fuzz_tls": records,
    "fuzz_mqtt": streams,
    "fuzz_json": lambda: [
        b'{"metadata":{"name":"a","resourceVersion":"1"},"n":[-0.5e7,18446744073709551615,null,true]}',
        b'{"a":1,"metadata":{"n":{"x":[]},"n":2},"a":"\\ud83d\\ude00\\/\\u0000","":{}}',
    ],
    # The first byte says how the rest comes: in which pieces, and whether it is an answer.
    "fuzz_http": lambda: [
        *(b"\x40" + text.encode() for text in REQUESTS),
        *(b"\x41" + text.encode() for text in ANSWERS),
    ],
    # The second byte is what the cluster says of the pod and its Checkpoint; its highest bit chooses the pod's module.
    LARGE: lambda: [
        bytes([8, facts]) + text.encode()
        for text in REQUESTS
        for facts in (0, 1, 2, 5, 6, 9, 13, 16, 21, 32, 128)
    ],
}


@cache
def targets(name: str = "all") -> Path:
    """The folder of the fuzz targets, built when a test first asks for them."""
    try:
        return build("native", "fuzz", name)
    except UserError as error:
        if shutil.which("clang++") is None:
            pytest.skip(f"no clang: {error}")
        raise


@pytest.mark.parametrize("target", SEEDS)
def test_nothing_that_is_read_does_harm(target: str) -> None:
    name, _, parser = target.partition("-")
    program = targets(name if name == LARGE or parser else "all") / name
    corpus, found = CORPUS / target, CORPUS / f"{target}-found"
    corpus.mkdir(parents=True, exist_ok=True)
    found.mkdir(parents=True, exist_ok=True)
    for number, seed in enumerate(SEEDS[target]()):
        (corpus / f"seed-{number}").write_bytes(seed)
    done = subprocess.run(
        [
            program,
            f"-max_total_time={SECONDS}",
            "-max_len=100000",
            "-rss_limit_mb=4096",
            "-timeout=30",
            "-print_final_stats=1",
            f"-artifact_prefix={found}/",
            corpus,
        ],
        env=os.environ | {"KUBE32_FUZZ_PARSER": parser},
        capture_output=True,
        text=True,
        errors="replace",
        check=False,
    )
    tail = "\n".join(done.stderr.splitlines()[-40:])
    print(next((line for line in done.stderr.splitlines() if "number_of_executed_units" in line), ""))
    assert done.returncode == 0, tail
