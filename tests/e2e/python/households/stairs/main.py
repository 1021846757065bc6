# The doorbell sends "ring" to UDP port 5005, and the stairs blink. Each day's walks are counted in a file.
# ruff: noqa: PTH107, PTH116, PTH123, PTH208, UP031
import os
import socket
import time

from kube32 import Device, route

steps = [Device("step%d" % n) for n in range(1, 9)]
bottom = Device("bottom")


@bottom.on_reading
def walked(readings):
    if readings["detected"]:
        with open("walks/%s.txt" % time.strftime("%Y-%m-%d"), "a") as f:
            f.write(time.strftime("%H:%M\n"))
        for old in os.listdir("walks")[:-14]:
            os.remove("walks/" + old)


@route("/")
def walks(request):
    try:
        return {name: os.stat("walks/" + name)[6] // 6 for name in os.listdir("walks")}
    except OSError:
        return {}


bell = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
bell.bind(("0.0.0.0", 5005))
while True:
    data, sender = bell.recvfrom(64)
    if data.strip() == b"ring":
        bell.sendto(b"ok\n", sender)
        for step in steps:
            step.set(on=True, brightness_pct=100, for_s=1)
