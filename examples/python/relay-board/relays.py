# Eight relays on a TCA9554 or PCA9554 port expander. A high pin closes its relay.
from kube32 import driver

ZONES = ("lawn", "beds", "pots", "hedge", "herbs", "roses", "orchard", "pond")
OUTPUT, CONFIGURATION = 1, 3

i2c, address = driver.i2c()


def levels():
    """A bit for each relay. After a reset of the part, all its pins are inputs."""
    return i2c.readfrom_mem(address, OUTPUT, 1)[0] & ~i2c.readfrom_mem(address, CONFIGURATION, 1)[0]


@driver.outputs(*ZONES, type="valve")
def switch(index, on):
    i2c.writeto_mem(address, OUTPUT, bytes([levels() & ~(1 << index) | on << index]))
    i2c.writeto_mem(address, CONFIGURATION, b"\0")


@driver.readings(**dict.fromkeys(ZONES, "bool"))
def read():
    bits = levels()
    return {name: bool(bits >> index & 1) for index, name in enumerate(ZONES)}
