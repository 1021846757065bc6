"""kube32-cli test --coverage counts the statements of Python programs and drivers."""

import re

from tests.e2e.coverage.support import counted_in, expected_in, run
from tests.support.checking import write

PROGRAM = {
    "main.py": '''\
"""A docstring is no statement."""
from kube32 import route  # =3
from micropython import const  # =3
import first, parts.second  # =3
_DEBUG = const(0)
visits = 0  # =3

class Counter:  # =3
    """A class starts with code that has no line."""
    def below(self, limit, *, step=1):  # =3
        count = 0  # =3
        while count < limit:  # =3
            yield count  # =6
            count += step  # =6

def branches(value):  # =3
    for number in range(0):  # =3
        print(number)  # =0
    try:  # =3
        squares = (  # =3
            [each * each for each in Counter().below(value)]
        )
    except KeyError:
        pass  # =0
    if value == 0:  # =3
        return None  # =0
    elif value == 2:  # =3
        first.one()  # =3
    else:
        print(squares)  # =0
    if value > 2:  # =3
        if _DEBUG: print("never compiled")
        pass

@route("/")
def index(request):  # =3
    global visits
    visits += 1  # =3
    branches(2)  # =3
    return str(visits)  # =3
    print("unreachable")  # =0

@route("/fail")
def fail(request):  # =3
    print("failing")  # =1
    first.divide(0)  # =1
    return "survived"  # =0
''',
    # The two functions `one` have the same bytecode.
    "first.py": "def one():  # =3\n    return 1  # =3\ndef divide(by):  # =3\n    return 1 / by  # =1\n",
    "lib/parts/second.py": "def one():  # =3\n    return 1  # =0\n",
    "forgotten.py": "import time  # =0\ndef wait():  # =0\n    time.sleep(1)  # =0\n",
    "tests/plant.py": "print('a part of the tests')\n",
    "test.yaml": """\
steps:
- request: {path: /, contains: "1"}
- migrate
- request: {path: /, contains: "2"}
- migrate
- power-cut
- request: /
""",
    "tests/fail.yaml": "steps:\n- restart\n- request: /fail\n",
}
DRIVER = {
    "drivers/level.py": """\
from kube32 import driver  # =2
@driver.readings(level="%")
def read():  # =2
    return {"level": 50}
def unused():  # =2
    return 0  # =0
""",
    "devices.yaml": "devices:\n  left: {driver: drivers/level.py}\n  right: {driver: drivers/level.py}\n",
    "test.yaml": "projects: [../other]\nsteps:\n- advance: 1s\n- wait: {reading: left.level == 50}\n",
}
FILLING_ITS_HEAP = """\
import gc
from kube32 import route
@route("/")
def index(request):
    blocks = []
    try:
        while True:
            blocks.append(bytearray(100))
    except MemoryError:
        count = len(blocks)
    blocks = None
    gc.collect()
    return "[%d blocks, %d bytes]" % (count, gc.mem_free())
"""


def test_all_tests_add_up_across_kills_a_migration_and_an_exception(tmp_path):
    folder = tmp_path / "app"
    printed = run(folder, PROGRAM, code=1)
    assert counted_in(folder) == expected_in(PROGRAM)
    assert 'File "first.py", line 4, in divide' in printed


def test_the_devices_that_share_a_driver_add_up_and_another_project_does_not(tmp_path):
    folder = tmp_path / "app"
    other = "devices:\n  third: {driver: drivers/level.py}\n"
    write(tmp_path / "other", DRIVER | {"devices.yaml": other})
    run(folder, DRIVER)
    counted = counted_in(folder)
    assert counted["drivers/level.py"].pop(4) >= 2
    assert counted == expected_in(DRIVER)


def test_a_program_has_exactly_its_usual_heap(tmp_path):
    folder = tmp_path / "app"
    files = {
        "main.py": FILLING_ITS_HEAP,
        "test.yaml": "steps:\n- advance: 1s\n- request: {path: /, contains: shown}\n",
    }
    pattern = r"\[\d+ blocks, \d+ bytes\]"
    usual = re.search(pattern, run(folder, files, code=1, has_coverage=False))[0]
    assert re.search(pattern, run(folder, files, code=1))[0] == usual
    assert counted_in(folder)["main.py"][8] == int(usual[1:].split()[0]) + 1
