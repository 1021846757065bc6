"""The checked-in driver modules against the simulated parts on a fake clock, and against published values."""

import struct

import pytest
from tests.unit.hardware.rig import SENSORS, Rig

from kube32.contract.devices import DRIVERS
from kube32.contract.hardware import PARTS
from kube32.hardware.sensors.sensor import crc8
from kube32.model.hardware.requests import request_of

SILENT = "the sensor does not answer"
CORRUPT = "the checksum is wrong: check the wires and pull-up resistors"


def near(readings):
    return pytest.approx(readings, abs=0.011)


def words(*values):
    return b"".join(pair + bytes([crc8(pair)]) for pair in (value.to_bytes(2, "big") for value in values))


def dht11_frame(frame):
    bits = [duration for bit in f"{int(frame, 16):040b}" for duration in (70 if bit == "1" else 28, 50)]
    return struct.pack("<85H", 20000, 30, 83, 87, 50, *bits)


def reading_of(driver, reply, **config):
    """What a driver reports if each reply of this length has these bytes."""
    rig = Rig(driver, **config)
    rig.replace = lambda data: reply if len(data) == len(reply) else data
    return rig.tick()


@pytest.mark.parametrize("driver", SENSORS)
def test_each_reading_is_current_and_described(driver):
    rig = Rig(driver)
    first = rig.tick()
    assert first.keys() == rig.request("GET /describe")["readings"].keys()
    assert first.get("temperature_c", 22) == near(22)
    rig.set(**SENSORS[driver])
    assert rig.tick() == near(SENSORS[driver])


@pytest.mark.parametrize("driver", [name for name in SENSORS if name not in ("bh1750", "scd4x")])
@pytest.mark.parametrize("celsius", [-40, -0.5, 0, 80])
def test_the_whole_range_of_temperatures(driver, celsius):
    rig = Rig(driver)
    rig.set(temperature_c=celsius)
    readings = rig.tick()
    usual = {"temperature_c": celsius, "humidity_pct": 45, "pressure_hpa": 1013}
    assert readings == near({name: usual[name] for name in SENSORS[driver]})


@pytest.mark.parametrize("driver", SENSORS)
def test_a_driver_recovers_from_each_fault(driver):
    rig = Rig(driver)
    rig.set(**SENSORS[driver])
    faults = [({"state": "absent"}, SILENT), ({"state": "stuck"}, "is held low")]
    if "corrupt" in PARTS[driver]["values"]:  # the other parts send no checksum
        faults.append(({"corrupt": 1}, "the checksum is wrong"))
    for fault, error in faults:
        assert rig.tick() == near(SENSORS[driver])
        rig.set(**fault)
        assert error in rig.tick()
        assert rig.request("GET /")["ok"] is False
        rig.set(**({"corrupt": 0} if "corrupt" in fault else {"state": "ok"}))
    assert rig.tick() == near(SENSORS[driver])


@pytest.mark.parametrize("driver", SENSORS)
@pytest.mark.parametrize("startup_s", [0, 1.5])
def test_a_power_loss_at_any_point_gives_no_wrong_reading(driver, startup_s):
    def interrupt():
        nonlocal calls_left
        if (calls_left := calls_left - 1) == -1:
            rig.set(state="absent")
            rig.set(state="ok")
            rig.sleep(startup_s)

    rig = Rig(driver)
    rig.on_call, calls_left = interrupt, -1
    rig.tick()
    calls_left = -1
    rig.tick()
    transfers = -1 - calls_left
    for point in range(30):
        rig.tick()
        readings = {name: value + point * 5 % 10 for name, value in SENSORS[driver].items()}
        rig.set(**readings)
        calls_left = point
        result = rig.tick()
        if calls_left >= 0:
            break
        assert isinstance(result, str) or result == near(readings), point
        assert rig.tick() == near(readings), point
    assert point >= min(transfers, 2) > 0


@pytest.mark.parametrize(
    ("raw", "expected"),
    [
        ((415148, 519888, 30000), {"temperature_c": 25.08, "pressure_hpa": 1006.53, "humidity_pct": 55.0}),
        ((430000, 380000, 36000), {"temperature_c": -18.97, "pressure_hpa": 915.92, "humidity_pct": 83.04}),
        ((500000, 650000, 24000), {"temperature_c": 65.66, "pressure_hpa": 913.57, "humidity_pct": 19.53}),
    ],
)
def test_bosch_values(raw, expected):
    """The first temperature and pressure are the example in the BMP280's data sheet, whose calibration the simulated
    parts have. The other values are results of Bosch's BME280_SensorAPI.
    """
    reply = b"\0\x2c\0\0" + (raw[0] << 44 | raw[1] << 20 | raw[2]).to_bytes(8, "big")
    assert reading_of("bme280", reply) == expected
    assert reading_of("bmp280", reply[:-2]) == {name: expected[name] for name in SENSORS["bmp280"]}


def test_sensirion_examples():
    """The CRC and read_measurement examples of the SCD4x's data sheet, and points of the SHT formulas."""
    assert crc8(b"\xbe\xef") == 0x92
    assert reading_of("scd4x", words(0x01F4, 0x6667, 0x5EB9)) == {
        "co2_ppm": 500,
        "temperature_c": 25,
        "humidity_pct": 37,
    }
    for driver, raw, celsius, humidity in (
        ("sht3x", 0, -45, 0),
        ("sht3x", 0xBEEF, 85.52, 74.58),
        ("sht3x", 0xFFFF, 130, 100),
        ("sht4x", 0, -45, 0),
        ("sht4x", 0xBEEF, 85.52, 87.23),
        ("sht4x", 0xFFFF, 130, 100),
    ):
        assert reading_of(driver, words(raw, raw)) == {"temperature_c": celsius, "humidity_pct": humidity}


def test_an_scd4x_reading_of_0_ppm_is_not_reported():
    assert reading_of("scd4x", words(0, 0x6667, 0x5EB9)) == "the measurement did not finish"


def test_aht20_capture():
    """Aosong publishes no example. This is a real sensor's reply, from the README of bilbobg/aht20."""
    assert reading_of("aht20", bytes.fromhex("1c3b5e8688b2d2")) == {
        "temperature_c": 31.67,
        "humidity_pct": 23.19,
    }


def test_rohm_example_and_the_ends_of_the_range():
    assert round(reading_of("bh1750", bytes([0b1000_0011, 0b1001_0000]))["illuminance_lx"]) == 28067
    rig = Rig("bh1750")
    for lux in (100000, 0, 300):
        rig.set(illuminance_lx=lux)
        assert rig.tick()["illuminance_lx"] == pytest.approx(lux, rel=1e-4)


@pytest.mark.parametrize(
    ("celsius", "register"),
    [
        (125, 0x07D0),
        (85, 0x0550),
        (25.0625, 0x0191),
        (10.125, 0x00A2),
        (0.5, 0x0008),
        (-0.5, 0xFFF8),
        (-10.125, 0xFF5E),
        (-25.0625, 0xFE6F),
        (-55, 0xFC90),
    ],
)
def test_maxim_table(celsius, register):
    """Table 1 of the DS18B20's data sheet. A real 85 degrees is a reading."""
    rig, replies = Rig("ds18b20"), []
    rig.replace = lambda data: replies.append(data) or data
    rig.set(temperature_c=celsius)
    assert rig.tick() == near({"temperature_c": celsius})
    assert replies[-1][:2] == register.to_bytes(2, "little")


@pytest.mark.parametrize(
    ("supply", "converting", "works"),
    [(b"\x00", b"\xff", False), (b"\xff", b"\xff", True), (b"\x00", b"\x00", True)],
)
def test_a_ds18b20_without_a_supply_is_named(supply, converting, works):
    """Families F and C of cpetrich/counterfeit_DS18B20 each show their supply in only one of the two replies."""
    rig, replies = Rig("ds18b20"), [supply, converting] * (1 if works else 3)  # each attempt
    rig.replace = lambda data: replies.pop(0) if replies else data
    result = rig.tick()
    assert result == {"temperature_c": 22} if works else "VDD" in result


def test_the_power_on_value_of_a_ds18b20_is_no_reading():
    scratchpad = bytes.fromhex("50057ec57fff0c10")
    crc = 0
    for bit in range(64):
        crc = crc >> 1 ^ (0x8C if (crc ^ scratchpad[bit // 8] >> bit % 8) & 1 else 0)
    assert reading_of("ds18b20", scratchpad + bytes([crc])) == "the measurement did not finish"


@pytest.mark.parametrize(("zero_us", "one_us"), [(22, 68), (30, 75)])
@pytest.mark.parametrize(
    ("frame", "expected"),
    [
        ("028c015fee", {"humidity_pct": 65.2, "temperature_c": 35.1}),  # the examples of the data sheet
        ("028c806573", {"humidity_pct": 65.2, "temperature_c": -10.1}),
        ("028cff9b28", {"humidity_pct": 65.2, "temperature_c": -10.1}),  # two's complement
        ("028c0ff895", {"humidity_pct": 65.2, "temperature_c": -0.8}),  # the same in 12 bits
        ("2d00160043", "the reading is out of range: is the part a DHT11?"),
        ("0000000000", "the measurement did not finish"),
    ],
)
def test_dht22_frames(frame, expected, zero_us, one_us):
    bits = [
        duration for bit in f"{int(frame, 16):040b}" for duration in (one_us if bit == "1" else zero_us, 50)
    ]
    assert reading_of("dht22", struct.pack("<85H", 1100, 30, 80, 80, 50, *bits)) == expected


@pytest.mark.parametrize(
    ("frame", "expected"),
    [
        ("350018004d", {"humidity_pct": 53, "temperature_c": 24}),  # the examples of the data sheet
        ("3500180049", CORRUPT),
        (
            "350018044d",
            {"humidity_pct": 53, "temperature_c": 24},
        ),  # a part that omits its tenths from the sum
        ("3500180451", {"humidity_pct": 53, "temperature_c": 24.4}),
        ("35000a81c0", {"humidity_pct": 53, "temperature_c": -10.1}),
        ("0000000000", "the measurement did not finish"),
    ],
)
def test_dht11_frames(frame, expected):
    assert reading_of("dht11", dht11_frame(frame)) == expected


def test_a_dht11_over_its_range_and_after_faults():
    rig = Rig("dht11")
    for celsius, humidity in ((-20, 5), (-0.3, 95), (0, 5), (60, 50)):
        rig.set(temperature_c=celsius, humidity_pct=humidity)
        assert rig.tick() == {"temperature_c": celsius, "humidity_pct": humidity}
    for state, error in (("absent", SILENT), ("stuck", "the data line is held low")):
        rig.set(state=state)
        assert rig.tick() == error
        rig.set(state="ok")
        assert rig.tick() == {"temperature_c": 60, "humidity_pct": 50}


@pytest.mark.parametrize(
    ("driver", "part", "error"),
    [
        ("bme280", "bmp280", "use the driver bmp280"),
        ("sht3x", "sht4x", "another model"),
        ("sht4x", "sht3x", "another model"),
        ("dht22", "ds18b20", SILENT),
        ("dht22", "dht11", SILENT),
        ("dht11", "dht22", "is the part a DHT22?"),
        ("ds18b20", "dht22", SILENT),
    ],
)
def test_another_part_is_not_read(driver, part, error):
    assert error in Rig(driver, part).tick()


def test_infrared_outputs_can_take_the_last_rmt_channel():
    rig = Rig("ds18b20")
    for pin in (4, 5, 6):
        assert rig.tick() == {"temperature_c": 22}
        spec = {"containers": [{"resources": {"limits": {"esp32.io/rmt-tx": "1"}}}]}
        rig.board.claim(
            request_of({"metadata": {"annotations": {"kube32.io/rmt-tx": f"pin={pin}"}}, "spec": spec})
        )
    assert "all RMT channels" in rig.tick()


@pytest.mark.parametrize(
    ("raw", "multiplier", "volts"), [(0, 1, 0), (11, 1, 0.008), (4095, 1, 3.1), (2048, 5.7, 8.835)]
)
def test_analog(raw, multiplier, volts):
    rig = Rig("analog", multiplier=multiplier)
    rig.board.adc[0] = raw
    assert rig.tick() == {"voltage_v": volts}


def test_a_light_is_set_toggled_and_dimmed():
    rig = Rig("light")
    assert (rig.tick(), rig.board.pins[1].pwm) == ({"on": False, "brightness_pct": 100}, (1000, 0))
    for action, on, brightness, duty in (
        ({"action": "set", "on": True}, True, 100, 65535),
        ({"action": "set", "brightness_pct": 40}, True, 40, 10485),
        ({"action": "toggle"}, False, 40, 0),
        ({"action": "set", "brightness_pct": 0.6}, False, 1, 0),
        ({"action": "toggle"}, True, 1, 6),
        ({"action": "set", "on": False, "brightness_pct": 7}, False, 7, 0),
    ):
        assert rig.request("POST /", action)["readings"] == {"on": on, "brightness_pct": brightness}
        assert rig.board.pins[1].pwm == (1000, duty)
    for wrong in (
        {"brightness_pct": 101},
        {"brightness_pct": -1},
        {"brightness_pct": "5"},
        {"on": 1},
        {"x": 1},
    ):
        for action in ("set", "toggle"):
            assert not rig.request("POST /", {"action": action, "on": True} | wrong)["ok"]
    assert rig.tick() == {"on": False, "brightness_pct": 7}


def test_a_light_publishes_that_its_state_was_not_saved():
    rig = Rig("light", restore="true")  # the rig has no storage
    rig.request("POST /", {"action": "toggle"})
    assert [event.get("error") for event in rig.events] == ["the state cannot be saved"]


def test_a_light_follows_its_settings_and_waits_for_a_pwm_output():
    rig = Rig("light", active="low", curve="linear", initial="true", brightness_pct=25, frequency_hz=200)
    for pin in (2, 3, 4, 5):
        rig.board.pins[pin].pwm = (50 + pin, 1)
    assert "all PWM outputs" in rig.tick()
    rig.board.pins[5].pwm = None
    assert (rig.tick(), rig.board.pins[1].pwm) == ({"on": True, "brightness_pct": 25}, (200, 49152))


@pytest.mark.parametrize(
    ("driver", "key", "value"),
    [
        ("analog", "multiplier", "0"),
        ("analog", "multiplier", "1,5"),
        ("light", "frequency_hz", 9),
        ("light", "brightness_pct", 101),
        ("light", "max_on_s", "5m"),
        ("scd4x", "altitude_m", 3001),
        ("switch", "max_on_s", 0),
        ("switch", "max_on_s", 604801),
    ],
)
def test_an_invalid_setting_is_named(driver, key, value):
    rig = Rig(driver, **{key: value})
    assert not rig.has_started
    assert rig.log[0].startswith(f"CONFIG_{key.upper()} must be")


@pytest.mark.parametrize("driver", ["flag", "light", "strip", "switch"])
def test_the_output_logic_can_grow_within_the_memory_limit(driver):
    rig = Rig(driver)
    assert rig.exports["k32_alloc"](rig.store, 1024 + 64)


@pytest.mark.parametrize("driver", DRIVERS)
def test_a_request_fits_the_memory_limit_or_is_refused(driver):
    rig = Rig(driver, env={"DEVICE_NAME": "n" * 57, "DEVICE_DRIVER": driver, "NODE_NAME": "m" * 253})
    assert "readings" in rig.request("GET /describe\nCookie: ".ljust(1022, "x"))
    assert rig.request(f"GET /{'n' * 57}")["node"] == "m" * 253
    large = "GET /describe\nCookie: ".ljust(rig.memory_bytes - 1026, "x")
    assert "raise spec.memory" in rig.request(large)["error"]
    assert rig.status == 413
    assert rig.read(rig.memory_bytes, 4096) == bytes(4096)
    rig.memory_bytes += len(large) - 1022  # what it has beyond the 1 KiB that fits
    assert "readings" in rig.request(large)


CHECKSUMS = ("aht20", "dht11", "dht22", "ds18b20", "scd4x", "sht3x", "sht4x")


@pytest.mark.parametrize("driver", CHECKSUMS)
@pytest.mark.parametrize("fault", [{"corrupt": 1}, {"state": "absent"}], ids=["checksum", "silence"])
@pytest.mark.parametrize("is_starting", [False, True], ids=["running", "starting"])
def test_a_short_fault_is_retried_and_never_reported(driver, fault, is_starting):
    rig = Rig(driver)
    if not is_starting:
        rig.tick()
    rig.now += 10
    rig.set(**fault)
    fault_ends, answers = rig.now + 1.5, set()
    while rig.exports["k32_tick"](rig.store, 0):
        rig.now += 0.2
        answers.add(rig.request("GET /").get("error"))
        if fault_ends and rig.now > fault_ends:
            rig.set(corrupt=0, state="ok")
            fault_ends = None
    assert answers == {"no reading yet" if is_starting else None}
    assert all(event["ok"] for event in rig.events) and rig.log == []
    assert rig.request("GET /")["readings"]["temperature_c"] == near(22)


def test_a_dht11_that_sums_its_tenths_cannot_omit_them():
    """The second frame is the first with one bit of the temperature flipped."""
    rig = Rig("dht11")
    for frame, expected in (
        ("3500180451", {"humidity_pct": 53, "temperature_c": 24.4}),
        ("35001c0451", CORRUPT),
    ):
        rig.replace = lambda data, frame=frame: dht11_frame(frame)
        assert rig.tick() == expected
