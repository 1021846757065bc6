# A control panel for a Cardputer, which test_boards.py deploys.
import time

from kube32 import Device, every, keyboard, screen, state

VERSION = 0
PAGES = ("status", "chart", "notes")
HELP = "Tab: page  Enter: lamp  Arrows: limit"
SAMPLES = 58

air, lamp, door = Device("air"), Device("lamp"), Device("door")
settings = state.load({"limit": 20, "notes": []})
shown = {"air": "unknown", "lamp": "unknown", "door": "unknown"}
history = []
page, draft, is_stale = 0, "", True


def describe(device, readings):
    if device is air:
        history.append(readings["temperature_c"])
        del history[:-SAMPLES]
        return f"{history[-1]:.1f} C"
    if device is lamp:
        return "on" if readings["on"] else "off"
    return "closed" if readings["pressed"] else "open"


@every(1, at_start=True)
def refresh():
    global is_stale
    for device in (air, lamp, door):
        try:
            text = describe(device, device.read())
        except OSError:
            text = "unavailable"
        is_stale |= text != shown[device.name] or PAGES[page] == "chart"
        shown[device.name] = text


def draw_status():
    for row, name in enumerate(sorted(shown)):
        screen.text(4, 24 + 14 * row, f"{name}: {shown[name]}")
    is_warm = bool(history) and history[-1] > settings["limit"]
    screen.text(4, 80, f"limit: {settings['limit']} C", screen.RED if is_warm else screen.GREEN)


def draw_chart():
    if not history:
        screen.text(4, 24, "No readings yet")
        return
    low, high = min(history) - 1, max(history) + 1
    for column, value in enumerate(history):
        height = round(80 * (value - low) / (high - low))
        screen.rect(4 + 4 * column, 116 - height, 3, height, screen.BLUE)
    screen.text(4, 22, f"{low + 1:.1f} to {high - 1:.1f} C, mean {sum(history) / len(history):.1f}")


def draw_notes():
    for row, note in enumerate(settings["notes"]):
        screen.text(4, 24 + 12 * row, note)
    screen.text(4, 104, f"> {draft}_", screen.YELLOW)


def save():
    if state.save(settings):
        print("saved", settings["limit"])


def edit(key):
    global draft
    if key == "Enter" and draft:
        settings["notes"] = settings["notes"][-5:] + [draft]  # noqa: RUF005 - MicroPython has no [*a, b]
        draft = ""
        save()
    elif key == "Backspace":
        draft = draft[:-1]
    elif len(key) == 1 and len(draft) < 36:
        draft += key


@keyboard.on_key
def handle(key):
    global page, is_stale
    is_stale = True
    if key == "Tab":
        page = (page + 1) % len(PAGES)
    elif PAGES[page] == "notes":
        edit(key)
    elif key == "Enter":
        shown["lamp"] = describe(lamp, lamp.act("toggle"))
    elif key in ("Left", "Right"):
        settings["limit"] += 1 if key == "Right" else -1
        save()


print(f"version {VERSION} runs")
while True:
    if is_stale:
        is_stale = False
        screen.clear()
        screen.text(4, 4, f"Panel {VERSION}. Page: {PAGES[page]}", screen.GREEN)
        (draw_status, draw_chart, draw_notes)[page]()
        screen.text(4, 124, HELP, screen.GRAY)
    time.sleep(0.05)
