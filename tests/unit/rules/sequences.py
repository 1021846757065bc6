"""What the tests of sequences share."""

CYCLE = "name: cycle, when: button.pressed, then: [valve on for 3s, wait 3s, fan on for 3s]"
FOLLOWER = "while: valve.on or fan.on, then: pump on without limit"


def rules(*entries):
    return "rules:\n" + "".join(f"- {{{entry}}}\n" for entry in entries)


def stop(rig, name="cycle"):
    return rig.request("POST /stop", name.encode())


def running(rig):
    return [rule.get("running") for rule in rig.request("GET /")["rules"]]


def changes_of(rig, name):
    return [(seconds, is_on) for seconds, each, is_on in rig.changes if each == name]
