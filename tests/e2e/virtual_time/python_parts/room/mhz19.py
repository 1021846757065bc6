from kube32 import driver

uart = driver.uart()


@driver.readings(co2_ppm="ppm")
def read():
    uart.write(b"\xff\x01\x86\x00\x00\x00\x00\x00\x79")
    if not (reply := uart.read(9)):
        raise OSError("the sensor does not answer")
    return {"co2_ppm": reply[2] << 8 | reply[3]}
