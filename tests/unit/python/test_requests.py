"""The module `requests`, against fake host functions."""

import textwrap
from urllib.parse import urldefrag, urljoin

import pytest
from tests.unit.python.http_rig import MAY_WAIT, OUTSIDE, STREAM, UNVERIFIED
from tests.unit.python.packed_rig import pod_text, start
from tests.unit.python.project_rig import project
from tests.unit.python.rig import Pod

from kube32.project.python import programs

pytestmark = pytest.mark.tier("medium")
OK = b"HTTP/1.1 200 OK\r\n\r\n"
ATTEMPT = """
import requests
def attempt(call):
    try:
        print(call())
    except Exception as error:
        print(type(error).__name__, *error.args)
"""


@pytest.fixture
def read(tmp_path):
    count = iter(range(100))
    return lambda main: project(tmp_path / f"app-{next(count)}", textwrap.dedent(main))


def run(source, *responses):
    """Each call gets the next response, which is whole unless it is a list."""
    rest = [each if isinstance(each, list) else [each, b""] for each in responses]
    pod = Pod(ATTEMPT + source, is_indented=False, answer=lambda _: rest.pop(0))
    return pod.run(100).log, list(pod.exchanges.values())


def moved(status, location):
    return f"HTTP/1.1 {status} Moved\r\nLocation: {location}\r\n\r\n".encode()


def header_lines(exchange):
    return sorted(exchange.headers.splitlines())


def test_what_a_program_mentions_changes_neither_its_pod_nor_its_library(read):
    plain = "import requests\nresponse = requests.get('http://web/')\n"
    first = read(plain)
    second = read(
        plain + "if response.ok is None: response.reason, response.headers, requests.head('http://web/')"
    )
    assert first.program.script.program.library == second.program.script.program.library
    assert "SOCKETS" not in pod_text(second)


def test_a_response_has_its_reason_and_its_headers_in_any_spelling():
    source = """
with requests.get("http://web/") as response:
    print(response.status_code, response.reason, response.headers["content-type"], response.headers["X-Town"])
print("etag" in response.headers, response.json())
"""
    log, (call,) = run(source, b"HTTP/1.1 201 So Fine\r\nContent-Type: a/b\r\nX-Town: K\xf6ln\r\n\r\n[1]")
    assert log == ["201 b'So Fine' a/b Köln", "False [1]"]
    assert (call.is_closed, call.is_stream, call.timeout_ms, call.flags) == (True, False, 0, MAY_WAIT)


def test_parse_headers_skips_them_or_gets_each_line():
    source = """
print(requests.get("http://a/", parse_headers=False).headers)
print(requests.get("http://a/", parse_headers=lambda line, found: found.update({line: 1})).headers)
"""
    log, _ = run(source, *[b"HTTP/1.1 200\r\nA: b\r\n\r\n"] * 2)
    assert log == ["{}", "{b'A: b\\r\\n': 1}"]


def test_a_url_may_be_long_and_have_any_character():
    _, (call,) = run("requests.get('http://a/?t=21°C x%20\\r\\n&s=' + 'k' * 3000)", OK)
    assert call.url == "http://a/?t=21%C2%B0C%20x%20%0D%0A&s=" + "k" * 3000


@pytest.mark.parametrize(
    ("arguments", "body_bytes", "body"),
    [
        ("data='21°'", 4, "21°".encode()),
        ("data=bytearray(b'x' * 2000)", 2000, b"x" * 2000),
        ("data=__import__('array').array('H', [1, 2])", 4, b"\1\0\2\0"),
        ("data=(part for part in ('a', b'', b'bc'))", -1, b"abc"),
        ("data=iter([b'ab', b'c']), headers={'content-length': 3}", 3, b"abc"),
        ("json={}", 2, b"{}"),
    ],
)
def test_each_kind_of_body_is_sent_whole(arguments, body_bytes, body):
    _, (call,) = run(f"requests.post('http://a/', {arguments})", OK)
    assert (call.body_bytes, call.body) == (body_bytes, body)


def test_the_arguments_have_the_order_of_micropython_lib():
    arguments = "None, 1, {'content-type': 'a/b'}, True, ('u', 'p'), 7.5, True, False"
    source = f"requests.request('put', 'https://a/', {arguments})"
    _, (call,) = run(source, OK)
    assert header_lines(call) == ["Authorization: Basic dTpw", "content-type: a/b"]
    assert (call.method, call.timeout_ms, call.flags) == ("PUT", 7500, STREAM | MAY_WAIT | UNVERIFIED)


def test_a_redirect_to_another_host_loses_the_credentials_and_stays_outside_the_cluster():
    source = "print(requests.post('http://a.example/', json=1, auth=('a', 'b'), headers={'X-Id': 1, 'Host': 'h'}).text)"
    responses = (
        moved(307, "https://a.example:443/x"),
        moved(303, "//b.example/y"),
        moved(302, "z"),
        OK + b"there",
    )
    log, calls = run(source, *responses)
    secret, kind = "Authorization: Basic YTpi", "Content-Type: application/json"
    assert [(one.method, one.url, header_lines(one), one.body, one.flags & OUTSIDE) for one in calls[1:]] == [
        ("POST", "https://a.example:443/x", [secret, kind, "X-Id: 1"], b"1", 0),
        ("GET", "https://b.example/y", ["X-Id: 1"], b"", OUTSIDE),
        ("GET", "https://b.example/z", ["X-Id: 1"], b"", OUTSIDE),
    ]
    assert (log, {one.is_closed for one in calls}) == (["there"], {True})


@pytest.mark.parametrize(
    "location", ["g", "./g/", "../g?y=/../z", "../../../g", "..", "?y", "/a/./g#s", "//b/g"]
)
def test_a_relative_redirect_is_resolved_as_in_cpython(location):
    url = "http://a/b/c/d?q"
    _, calls = run(f"requests.get({url!r})", moved(302, location), OK)
    assert calls[1].url == urldefrag(urljoin(url, location)).url


def test_redirects_end():
    source = """
attempt(lambda: requests.get("http://a/", allow_redirects=False).status_code)
attempt(lambda: requests.post("http://a/", data=iter([b"once"])))
attempt(lambda: requests.get("http://a/"))
"""
    log, calls = run(source, *[moved(307, "/")] * 33)
    assert log == [
        "307",
        "OSError 95 an iterator cannot be sent again after a redirect",
        "OSError 40 too many redirects",
    ]
    assert len(calls) == 33


@pytest.mark.parametrize("length", [b"", b"Content-Length: 200000\r\n"])
def test_a_body_larger_than_the_heap_can_be_read_from_raw_without_stream(length):
    source = """
raw, buffer, total = requests.get("http://a/").raw, bytearray(1500), 0
while count := raw.readinto(buffer):
    total += buffer[:count].count(b"x")
print(total)
"""
    log, (call,) = run(source, b"HTTP/1.1 200 OK\r\n" + length + b"\r\n" + b"x" * 200000)
    assert (log, call.is_stream, call.is_closed) == (["200000"], True, True)


def test_a_stream_gives_lines_and_chunks_as_they_arrive():
    source = """
response = requests.get("http://a/", stream=True)
print(response.raw.readline(), response.raw.read(100))
response.close()
attempt(lambda: response.content)
"""
    log, _ = run(source, [b"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n", b"da", b"ta: 1\nrest"])
    assert log == ["b'data: 1\\n' b'rest'", "OSError 104 the response is closed, or the pod has migrated"]


def test_a_body_that_is_cut_off_raises():
    log, (call,) = run("attempt(lambda: requests.get('http://a/').text)", [OK, b"half", -5])
    assert (log, call.is_closed) == (["OSError 5 the connection broke, or the response is invalid"], True)


@pytest.mark.parametrize("stream", [False, True])
@pytest.mark.parametrize("has_length", [False, True])
def test_reading_stops_at_max_bytes(stream, has_length):
    def outcome(size):
        head = b"HTTP/1.1 200 OK\r\n" + b"Content-Length: %d\r\n" % size * has_length + b"\r\n"
        source = (
            f"attempt(lambda: len(requests.get('http://a/', max_bytes=3000, stream={stream}).raw.read()))"
        )
        log, (call,) = run(source, head + b"x" * size)
        return log, call.is_closed

    assert outcome(3000) == (["3000"], True)
    assert outcome(3001) == outcome(50000) == (["OSError 7 the response is larger than max_bytes"], True)


def test_responses_that_are_never_closed_use_up_no_calls():
    source = """
kept = [requests.get("http://a/") for _ in range(10)]
for _ in range(10):
    requests.get("http://a/", stream=True)
print({each.text for each in kept})
"""
    log, calls = run(source, *[OK + b"short"] * 10, *[[OK]] * 10)
    assert (log, len(calls)) == (["{'short'}"], 20)


WAITING = """
    import _thread, kube32, requests, time
    from machine import Timer
    turns = {"thread": 0, "every": 0, "Timer": 0}
    def count(name):
        turns[name] += 1
    def blink():
        while True:
            count("thread")
            time.sleep_ms(50)
    def call(*_):
        before = dict(turns)
        %s
        print(sorted(name for name in turns if turns[name] >= before[name] + 8))
    _thread.start_new_thread(blink, ())
    kube32.every(0.1)(lambda: count("every"))
    Timer(0, period=100, callback=lambda _: count("Timer"))
"""
CALLS = ["requests.get('http://a/')", "kube32.Device('a.b.c').read()"]
REPORT = [OK + b'{"ok": true, "readings": {}}', b""]


@pytest.mark.parametrize("call", CALLS)
def test_the_thread_the_timers_and_the_routes_run_while_the_main_program_waits(read, call):
    main = WAITING % call + "    kube32.route('/')(lambda request: 'served')\n    call()"
    pod = start(read(main), answer=lambda _: []).run(1000)
    assert (pod.request("GET /"), pod.log) == ((200, "served"), [])
    next(iter(pod.exchanges.values())).incoming += REPORT
    assert pod.run(10).log == ["['Timer', 'every', 'thread']"]


@pytest.mark.parametrize("call", CALLS)
def test_the_thread_and_the_callbacks_run_while_a_handler_waits(read, call):
    def wait(pod, id_, timeout_ms):
        pod.now_ms += timeout_ms
        pod.exchanges[id_].incoming += REPORT * (pod.now_ms > 1500)

    main = WAITING % call + "    kube32.route('/')(call)"
    pod = start(read(main), answer=lambda _: [], k32_http_wait=wait).run(200)
    pod.request("GET /")
    assert pod.log == ["['Timer', 'thread']"]
    assert not next(iter(pod.exchanges.values())).flags & MAY_WAIT


def test_tasks_run_while_the_thread_waits(read):
    main = """
        import _thread, asyncio, requests
        _thread.start_new_thread(lambda: print(requests.get("http://a/").text), ())
        async def main():
            for _ in range(10):
                await asyncio.sleep_ms(50)
            print("counted")
        asyncio.run(main())
    """
    pod = start(read(main), answer=lambda _: []).run(1000)
    next(iter(pod.exchanges.values())).incoming += [OK + b"late", b""]
    assert pod.run(100).log == ["counted", "late"]


@pytest.mark.parametrize("length", [b"", b"Content-Length: 16384\r\n"])
def test_the_default_memory_holds_a_body_of_16_kib(read, length):
    main = "import requests\nfor _ in range(5):\n    print(len(requests.get('http://a.example/').text))"
    wanted = read(main)
    assert programs.default_memory(wanted.program.script.program, is_device=False) == "60Ki"
    headers = b"".join(b"X-Field-%d: %s\r\n" % (number, b"v" * 30) for number in range(15))
    response = [b"HTTP/1.1 200 OK\r\n" + headers + length + b"\r\n" + b"x" * 16384, b""]
    assert start(wanted, memory=60 << 10, answer=lambda _: response).run(100).log == ["16384"] * 5
