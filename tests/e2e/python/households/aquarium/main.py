# Logs the temperature to a file, and sends it to Graphite.
# ruff: noqa: PTH104, PTH116, PTH123, UP031
import os
import socket
import time

from kube32 import Device, Response, route

GRAPHITE = ("nas.example", 2003)
water = Device("water")


@route("/log.csv")
def log(request):
    with open("log.csv") as f:
        return Response(f.read(), content_type="text/csv")


while True:
    try:
        t = water.read()["temperature_c"]
        with open("log.csv", "a") as f:
            f.write("%d,%.2f\n" % (time.time(), t))
        if os.stat("log.csv")[6] > 20000:
            os.rename("log.csv", "log.old")
        s = socket.socket()
        s.settimeout(5)
        try:
            s.connect(socket.getaddrinfo(*GRAPHITE)[0][-1])
            s.sendall(("tank.water %.2f %d\n" % (t, time.time())).encode())
        finally:
            s.close()
    except OSError as e:
        print("not logged:", e)
    time.sleep(5)
