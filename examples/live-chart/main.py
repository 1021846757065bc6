# A live chart of a sensor and of its moving average. The node serves the viewers, so this program is free to migrate.
from kube32 import Device, Response, on_restore, publish, route, stream

stream("/events", topics=["device.air", "summary"])

air = Device("air")
summary = {"type": "summary", "average": None, "samples": 0, "moves": 0}


@air.on_reading
def note(readings):
    value, average = readings["temperature_c"], summary["average"]
    summary["average"] = value if average is None else average + (value - average) / 10
    summary["samples"] += 1
    publish("summary", summary)  # its "type" is the name of the event


@on_restore
def moved():
    summary["moves"] += 1


@route("/")
def index(request):
    with open("index.html") as file:
        return Response(file.read(), content_type="text/html; charset=utf-8")


@route("/summary")
def current(request):
    return summary
