"""Code that is certain to fail is an error, and code that may never run gets a warning."""

import pytest
from tests.support.checking import assert_marked, findings, run
from tests.unit.python.project_rig import project

from kube32.console.errors import UserError

HEAD = "import asyncio, machine, os, sys\n"
FAILING = "machine.WDT()"


@pytest.mark.parametrize(
    ("code", "severity"),
    [
        ("{}", "error"),
        ("print(\n 1,\n {})", "error"),
        ("if __name__ == '__main__':\n {}", "error"),
        ("while True:\n {}", "error"),
        ("try:\n {}\nfinally:\n pass", "error"),
        ("def a():\n return 1\ndef b():\n a()\n {}\nb()", "error"),
        ("async def a():\n {}\nasync def b():\n await a()\nasyncio.run(b())", "error"),
        ("if os.getenv('A', ''):\n {}", "warning"),
        ("if os.getenv('A', ''): {}", "warning"),
        ("os.getenv('A', '') and {}", "warning"),
        ("print(lambda: {})", "warning"),
        ("for _ in sys.argv:\n {}", "warning"),
        ("try:\n {}\nexcept Exception:\n pass", "warning"),
        ("if not sys.argv:\n sys.exit()\n{}", "warning"),
        ("def a():\n while True:\n  pass\na()\n{}", "warning"),
        ("def a():\n if sys.argv:\n  return\n {}\na()", "warning"),
        ("def a():\n {}\nprint(a)", "warning"),
        ("def a():\n yield {}\na()", "warning"),
        ("def a():\n {}\na = print\na()", "warning"),
        ("def a():\n a()\n {}\na()", "warning"),
        ("async def a():\n {}\na()", "warning"),
    ],
)
def test_a_failing_call_is_an_error_only_if_it_is_certain_to_run(tmp_path, code, severity):
    (tmp_path / "main.py").write_text(HEAD + code.format(FAILING))
    assert [each["severity"] for each in findings(tmp_path)] == [severity]
    assert run("check", tmp_path, "--strict").exit_code == 1


@pytest.mark.parametrize(
    ("line", "message"),
    [
        ("machine.deepsleep()", "a pod has no machine.deepsleep: use time.sleep"),
        ("machine.Timer(0, period=0, callback=print)", "a periodic Timer needs a period"),
        ("os.mount(1, '/a')", "a pod has no os.mount"),
        ("time.sleep(1)", "add: import time"),
        ("print(end='', *sys.argv)", "put it before the keywords"),
        ("import socket; socket.socket().sendto(b'', ('255.255.255.255', 9))", "no broadcasts"),
        ("from umqtt.simple import MQTTClient; MQTTClient('a', input())", 'or "broker: cluster"'),
        ("open('/data/a', 'w')", 'add the line "storage: true"'),
    ],
)
@pytest.mark.parametrize("is_certain", [True, False])
def test_each_kind_of_failure_is_graded(tmp_path, line, message, is_certain):
    code = f"{line}  # error: {message}" if is_certain else f"if sys.argv:\n {line}  # warning: {message}"
    assert_marked(tmp_path, {"main.py": HEAD + code})


@pytest.mark.parametrize(
    ("main", "other"),
    [
        ("import other", "from kube32 import rout  # error: did you mean route?"),
        ("def a():\n import other", "from kube32 import rout  # warning: did you mean route?"),
        ("import other", "import kube32\n@kube32.route('/')\ndef a():  # error: write def a(request)\n pass"),
        ("import other", "try:\n import numpy\nexcept ImportError:\n import ulab  # error: no module ulab"),
        ("import builtins\nbuiltins.shared = 1\nimport other", "print(shared)  # warning: not defined"),
        ("import other", "@micropython.asm_thumb\ndef a():  # error: cannot run\n nop()\na()"),
        ("import other", "@micropython.asm_thumb\ndef a():  # warning: cannot run\n nop()"),
    ],
)
def test_a_module_counts_if_it_is_always_imported(tmp_path, main, other):
    assert_marked(tmp_path, {"main.py": main, "other.py": other})


def test_deploy_refuses_a_certain_failure_with_its_line_and_remedy(tmp_path):
    with pytest.raises(UserError, match=r"main\.py:2: .* no machine\.WDT: use a liveness probe"):
        project(tmp_path, HEAD + FAILING)


def test_a_probe_for_the_methods_of_tls_is_no_server(tmp_path):
    main = "import io, ssl\nssl.wrap_socket(io.BytesIO(), server_side=True, do_handshake=False)"
    assert_marked(tmp_path, {"main.py": main})
