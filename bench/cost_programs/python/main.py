# Runs the program that the path names, and responds with its microseconds and its checksum.
import json
import math
import struct
import time

from kube32 import route


class Controller:
    def __init__(self, target):
        self.target = target
        self.integral = 0.0
        self.previous = 0.0

    def update(self, measured):
        error = self.target - measured
        self.integral = max(-50.0, min(50.0, self.integral + error * 0.1))
        change, self.previous = error - self.previous, error
        return max(0.0, min(1.0, 0.4 * error + 0.05 * self.integral + 0.2 * change))


def heating():
    """Floats and methods: a PID controller and the room that it heats."""
    controller, inside = Controller(21.0), 15.0
    for minute in range(400):
        outside = 5 + 4 * math.sin(minute / 229)
        inside += 0.3 * controller.update(inside) - (inside - outside) / 80
    return int(inside * 100)


def frames():
    """Integers and bytes: packs frames, and computes their CRC bit by bit."""
    checksum = 0
    for number in range(40):
        frame = struct.pack(">BBHHI", 1, 3, number, number * 7, number * 1000)
        crc = 0xFFFF
        for byte in frame:
            crc ^= byte
            for _ in range(8):
                crc = (crc >> 1) ^ 0xA001 if crc & 1 else crc >> 1
        checksum += crc + struct.unpack_from(">H", frame, 4)[0]
    return checksum


def summary():
    """Strings, dicts and JSON: groups the lines of a log."""
    checksum = 0
    for day in range(4):
        totals = {}
        for hour in range(48):
            line = f"2030-01-{day + 1:02} {hour // 2:02}:00;room{hour % 5};{hour * 37 % 300}"
            _, room, value = line.split(";")
            totals.setdefault(room.upper(), []).append(int(value))
        report = {room: {"most": max(values), "all": sorted(values)} for room, values in totals.items()}
        checksum += sum(entry["most"] for entry in json.loads(json.dumps(report)).values())
    return checksum


def timed(program):
    begun = time.ticks_us()
    checksum = program()
    return f"{time.ticks_diff(time.ticks_us(), begun)} {checksum}"


@route("/heating")
def run_heating(request):
    return timed(heating)


@route("/frames")
def run_frames(request):
    return timed(frames)


@route("/summary")
def run_summary(request):
    return timed(summary)
