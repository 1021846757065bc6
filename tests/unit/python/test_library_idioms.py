"""Idioms of libraries for boards."""

import textwrap

import pytest
from tests.support.checking import texts
from tests.unit.python.packed_rig import pod_text, start
from tests.unit.python.project_rig import project

from kube32.contract import ABI
from kube32.python import program

DENIED = ABI.errors["K32_ERR_PERM"]


@pytest.fixture
def read(tmp_path_factory):
    def read(main, settings=""):
        return project(tmp_path_factory.mktemp("app"), textwrap.dedent(main), settings)

    return read


def built(folder, main):
    (folder / "main.py").write_text(textwrap.dedent(main))
    return program.read(folder / "main.py")


@pytest.mark.parametrize("order", [1, -1])
def test_viper_applies_to_the_function_itself_among_other_decorators(read, order):
    first, second = ["@micropython.viper  # fast", "@staticmethod"][::order]
    main = f"""
        class Bits:
            {first}
            {second}
            def doubled(value: int) -> int:
                return value << 1
        print(Bits().doubled(0x40000000))
        Bits.missing
    """
    value, *traceback = start(read(main)).log
    assert value == str(-(1 << 31))
    assert '  File "main.py", line 8, in <module>' in traceback


def test_an_spi_bus_has_default_pins_if_only_its_alternative_names_a_clock(read):
    main = """
        from machine import SPI
        def bus(is_rewired):
            if is_rewired:
                return SPI(1, sck=4, mosi=5)
            else:
                return SPI(1)
        bus(False)
    """
    wanted = read(main)
    assert all(f"gpio-{pin}" in pod_text(wanted) for pin in (4, 5, 11, 12))
    assert start(wanted, k32_spi_open=lambda pod, *pins: pod.log.append(pins[:3]) or 0).log == [(12, 11, 13)]


@pytest.mark.parametrize("arguments", ["-1, Pin(9), Pin(8)", "scl=Pin(9), sda=Pin(8)"])
def test_an_i2c_bus_without_an_id_has_the_primitives_of_soft_i2c(read, arguments):
    main = f"""
        from machine import I2C, Pin
        print(hasattr(I2C(1, scl=4, sda=5), "start"))
        bus = I2C({arguments})
        bus.start()
        bus.write(b"\\x78abc")
        bus.stop()
    """
    functions = {
        "k32_i2c_setup": lambda *_: 1,
        "esp32_i2c_write": lambda pod, bus, address, *data: pod.log.append((address, pod.read(*data))) or 3,
    }
    assert start(read(main), **functions).log == ["False", (0x3C, b"abc")]


@pytest.mark.parametrize("placeholders", ["[0, 0, 0]", "[-1] * 3", "[255, 255, 255]"])
def test_pins_replace_the_placeholders_of_a_list(tmp_path, placeholders):
    main = f"""
        from machine import Pin
        class Motor:
            def __init__(self, *numbers):
                self.coils = {placeholders}
                self.coils[0] = numbers[0]
                self.coils[1] = numbers[1]
            def enable(self):
                self.coils[0] = Pin(self.coils[0], Pin.OUT)
                self.coils[1] = Pin(self.coils[1], Pin.OUT)
        Motor(4, 5).enable()
    """
    needs = built(tmp_path, main).needs
    assert (needs.outputs, needs.inputs, needs.unresolved) == ({4, 5}, set(), {})


def test_a_list_of_different_pins_is_not_guessed(tmp_path):
    main = "from machine import Pin\npins = [0, 2]\npins[0] = 4\nPin(pins[0], Pin.OUT)"
    assert list(built(tmp_path, main).needs.unresolved.values()) == ["gpio-N"]


NUMBERS = """
    z, w = 3 + 4j, complex(1, -2)
    results = [z + w, 1 - z, z * w, 2.5 * z, z / w, 1 / w, -z, z ** 2, 2 ** w, complex(z, w), sum([z, w]), abs(z)]
    facts = [z == 3 + 4j, z != w, 1 == 1 + 0j, z == "z", bool(0j), isinstance(z, complex), {2: "a"}[2 + 0j]]
"""


# CPython deprecates complex(z, w), which MicroPython supports.
@pytest.mark.filterwarnings(r"ignore:complex\(\) argument:DeprecationWarning")
def test_complex_numbers_compute_what_python_does(read):
    printed = "\n    for each in results:\n        print(complex(each).real, complex(each).imag)"
    *lines, facts, texts = start(read(NUMBERS + printed + "\n    print(facts)\n    print(z, w, 2j)")).log
    expected = {}
    exec(textwrap.dedent(NUMBERS), expected)
    assert [complex(*map(float, line.split())) for line in lines] == pytest.approx(expected["results"], 1e-5)
    assert (facts, texts) == (str(expected["facts"]), "(3+4j) (1-2j) 2j")


def test_complex_numbers_work_in_f_strings(read):
    code = """print(f"{abs(complex(3, 4))} {complex(1, 2)} {complex(1, 2)}", f'{2j} {3j.imag:.1f}')"""
    assert start(read(code)).log == ["5.0 (1+2j) (1+2j) 2j 3.0"]


@pytest.mark.parametrize(
    ("line", "error"),
    [
        ("1j / 0", "ZeroDivisionError"),
        ("1j < 2j", "TypeError"),
        ("1j + 'a'", "TypeError"),
        ("complex(1, '2')", "TypeError"),
        ("complex('1j')", "NotImplementedError: a pod's complex does not parse text"),
    ],
)
def test_complex_numbers_raise_errors(read, line, error):
    assert start(read(line)).log[-1].startswith(error)


def test_only_a_program_that_uses_complex_numbers_gets_them(read, tmp_path):
    own = "def f(complex: complex):\n    return complex\nprint(f(1))"
    assert start(read(own)).log == ["1"]
    assert "_k32complex.py" in built(tmp_path, "1j").library.keys() - built(tmp_path, own).library.keys()


THREADS = """
    import _thread, time
    lock = _thread.allocate_lock()
    def work(name, *, count):
        for _ in range(count):
            with lock:
                print(name, "takes")
                time.sleep_ms(30)
                print(name, "releases")
            time.sleep_ms(20)
    _thread.start_new_thread(work, ("thread",), {"count": 2})
    work("main", count=2)
"""


def test_a_thread_runs_beside_the_main_program_and_outlives_it(read):
    wanted = read(THREADS)
    turns = [f"{name} {step}" for name in ("main", "thread") for step in ("takes", "releases")]
    assert (start(wanted).log, texts(wanted.findings)) == (turns * 2, [])


def test_a_thread_serves_a_socket_while_the_main_program_computes(read):
    main = """
        import _thread, socket
        def serve():
            server = socket.socket()
            server.bind(("", 80))
            server.listen(1)
            client = server.accept()[0]
            client.sendall(client.recv(9).upper())
        _thread.start_new_thread(serve, ())
        while True:
            pass
    """
    pod = start(read(main), clock_step_ms=5)
    peer = pod.arrive(80, b"hello")
    pod.run(1000)
    assert peer.sent == [b"HELLO"]


def test_a_handler_can_wait_for_the_lock_of_the_thread(read):
    main = """
        import _thread, time, kube32
        lock, steps = _thread.allocate_lock(), []
        def work():
            with lock:
                time.sleep(1)
                steps.append("done")
            raise ValueError("late")
        @kube32.route("/")
        def page(request):
            with lock:
                return steps
        _thread.start_new_thread(work, ())
    """
    pod = start(read(main))
    assert pod.json("GET /") == ["done"]
    assert "ValueError: late" in pod.log


def test_what_one_thread_cannot_do_raises_an_error(read):
    main = """
        import _thread, time
        def work():
            time.sleep_ms(50)
            _thread.exit()
        _thread.start_new_thread(work, ())
        try:
            _thread.start_new_thread(work, ())
        except NotImplementedError as error:
            print(error)
        time.sleep_ms(100)
        print(_thread.get_ident())
        _thread.start_new_thread(print, ("again",))
    """
    second, *rest = start(read(main)).log
    assert ("only one thread" in second, rest) == (True, ["1", "again"])


def test_a_thread_has_the_documented_depth(read):
    main = """
        import _thread
        def depth(count):
            try:
                return depth(count + 1)
            except RuntimeError:
                return count
        _thread.start_new_thread(lambda: print(depth(0)), ())
    """
    assert 18 <= int(start(read(main)).log[0]) <= 30


def test_the_pin_of_an_adc_can_be_made_an_input(read):
    main = "from machine import ADC, Pin\nprint(ADC(Pin(4, Pin.IN)).read())\nPin(4, Pin.IN, Pin.PULL_UP)"
    functions = {
        "esp32_gpio_set_mode": lambda *_: DENIED,
        "esp32_adc_read": lambda pod, channel: 100 + channel,
    }
    functions["k32_bus_release"] = lambda *_: DENIED
    reading, *traceback = start(read(main), **functions).log
    assert (reading, "no permission for gpio-4" in traceback[-1]) == ("103", True)


def test_a_call_that_micropython_compiles_wrongly_is_named(read, tmp_path):
    code = "def f(*a, **k):\n    print(a, k)\nf(*[1], k=2, **{})\n"
    assert not built(tmp_path, code).warnings
    code += "if id(f): f(k=2, *[1])"
    right, wrong = start(read(code)).log
    assert right == "(1,) {'k': 2}" != wrong, "this MicroPython compiles it correctly, so remove the check"
    (note,) = texts(built(tmp_path, code).warnings)
    assert "main.py:4: MicroPython passes wrong arguments if *[1] follows a keyword argument" in note
