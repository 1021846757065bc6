"""A client that keeps a response open does not cost a socket web server its memory."""

import re

import pytest

from tests.conftest import own_port
from tests.e2e.python.cluster import ask, open_stream, pod_of, read_to_end, write

EVENTS = r"""
    import asyncio

    count = 0

    async def serve(reader, writer):
        global count
        line = await reader.readline()
        count += 1
        try:
            writer.write(b"HTTP/1.0 200 OK\r\n\r\n%d\n" % count)
            await writer.drain()
            while b"/events" in line:
                await asyncio.sleep(1)
                writer.write(b"more\n")
                await writer.drain()
        except OSError:
            pass
        writer.close()
        await writer.wait_closed()

    async def main():
        await asyncio.start_server(serve, "0.0.0.0", 80)
        await asyncio.Event().wait()

    asyncio.run(main())
"""


@pytest.mark.both_control_planes
def test_a_stop_and_a_move_keep_the_memory(own_cluster, tmp_path):
    listen = ("--listen", f"127.0.0.1:{own_port()}")
    process = own_cluster.start("control", *listen, keeps=True)
    printed = own_cluster.cli("deploy", write(tmp_path / "web", {"main.py": EVENTS}))
    url = re.search("next: curl (.*)", printed)[1]

    with open_stream(own_cluster, url) as stream:
        count = int(stream.readline())
        assert process.stop() == 0
        read_to_end(stream)
    assert "cannot save" not in process.log
    own_cluster.start("control", *listen, keeps=True)
    assert ask(own_cluster, "web") == count + 1

    own_cluster.worker("other")
    with open_stream(own_cluster, url) as stream:
        count = int(stream.readline())
        own_cluster.cli("move", "web", "--to", "other")
        read_to_end(stream)
    assert pod_of(own_cluster, "web")["spec"]["nodeName"] == "other"
    assert ask(own_cluster, "web") == count + 1
