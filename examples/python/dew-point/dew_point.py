# Computes the dew point from another Device's readings, and smooths it.
import math

from kube32 import Device, driver

air = Device("air")
weight = driver.setting("weight", 0.2)  # of each new value; 1 turns the smoothing off
average = None


def dew_point(celsius, humidity_pct):
    """The Magnus formula."""
    gamma = math.log(max(humidity_pct, 1) / 100) + 17.62 * celsius / (243.12 + celsius)
    return 243.12 * gamma / (17.62 - gamma)


@driver.readings(dew_point_c="C", condensing="bool")
def read():
    global average
    now = air.read()  # if this raises, the Device becomes Unhealthy too
    value = dew_point(now["temperature_c"], now["humidity_pct"])
    average = value if average is None else average + weight * (value - average)
    return {"dew_point_c": round(average, 1), "condensing": now["temperature_c"] - average < 1}
