"""The I2C writes without a stop that wait for a read. A sleep sends them, because the part needs that time."""

buses = []


def send_held() -> None:
    while buses:
        bus = buses.pop()
        unsent = bus._unsent
        try:
            bus._call(max, 0)
        except OSError:  # the next transfer repeats it, and raises its error
            bus._unsent = unsent
