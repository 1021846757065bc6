"""The MQTT steps of kube32-cli test --port, with k32node behind the model of a serial port."""

from tests.conformance.desk import desk as desk

LAMP = {
    "devices.yaml": "devices:\n  lamp: {driver: switch, pins: {pin: 15}}\n",
    "test.yaml": """\
steps:
  - wait: {mqtt: {topic: kube32/test/default/lamp/availability, payload: online}}
  - mqtt: {topic: kube32/test/default/lamp/set, payload: "on"}
  - wait: {pin: 15=high}
  - wait: {mqtt: {topic: kube32/test/default/lamp/state, contains: '"on":true'}}
""",
}


def test_a_board_has_the_broker_only_as_a_worker(desk):
    desk.plug("devkit", LAMP)
    output = desk.run("--control-plane", "devkit", "--drive=15", code=2)
    assert "only a control plane on this computer reaches the test's MQTT broker" in output
    assert desk.board.downloads == 0
    assert ", 0 failed, 0 skipped" in desk.run("--board", "devkit", "--drive=15")
