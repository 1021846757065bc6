# Sends a notification over HTTPS when a leak is detected, and repeats it until the server has accepted it.
import requests
from kube32 import Device, env, every

URL = env("NOTIFY_URL", "https://notify.example.com/home")
leak = Device("leak")
was_wet = False
unsent = []


@leak.on_reading
def note(readings):
    global was_wet
    if readings["detected"] != was_wet:
        was_wet = readings["detected"]
        unsent.append("Water on the floor" if was_wet else "The floor is dry again")
        del unsent[:-10]
        send()


@every(5)
def send():
    while unsent:
        try:
            status = requests.post(URL, data=unsent[0], headers={"Title": "Leak sensor"}).status_code
        except OSError as error:
            status = error
        if status not in range(200, 300):
            print("not sent yet:", status)
            return
        print("sent:", unsent.pop(0))
