"""The versions of the tools that build the firmware for a chip."""

from typing import NamedTuple


class Package(NamedTuple):
    """A package of PlatformIO's registry, at an exact version."""

    name: str
    version: str

    def __str__(self) -> str:
        return f"{self.name}@{self.version}"


IDF_VERSION = "5.5.3"
# The private structures of these versions match what the firmware expects: see platform/esp32s3/versions.cpp.
IDF_VERSIONS = (IDF_VERSION, "5.5.4", "5.5.5", "5.5.6", "5.5.7")

# This platform defaults to ESP-IDF 6. Its builder also handles version 5, but its makers do not advertise
# that, so all three pins are exact.
PLATFORM = Package("espressif32", "9.0.0")
PLATFORM_PACKAGES = (
    Package("framework-espidf", "3.{}{:0>2}{:0>2}.0".format(*IDF_VERSION.split("."))),
    Package("toolchain-xtensa-esp-elf", "14.2.0+20251107"),
)
