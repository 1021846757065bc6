"""Gives every Python process that a test starts the modelled serial ports."""

import os

if folder := os.environ.get("KUBE32_TEST_PORTS"):
    import port_driver

    port_driver.install(folder, setattr)
