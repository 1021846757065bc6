"""The steps `mqtt` and `wait: {mqtt: ...}`, and the history that they search."""

import pytest

from kube32.console.errors import UserError
from kube32.testing import plan, step_checks
from kube32.testing.action import Facts, OnCable
from kube32.testing.history.messages import Message, MessageHistory, MessageSearch
from kube32.testing.steps.mqtt import Publish
from kube32.testing.steps.waits.mqtt import ForMessage


@pytest.fixture
def read(tmp_path):
    def read_text(text):
        (tmp_path / "test.yaml").write_text(text, encoding="utf-8")
        return plan.read(tmp_path / "test.yaml")

    return read_text


@pytest.mark.parametrize(
    ("step", "action"),
    [
        ("mqtt: a/b", Publish("a/b", b"", False)),
        ("mqtt: {topic: 1.50, payload: on, retain: yes}", Publish("1.50", b"on", True)),
        ("mqtt: {topic: a, payload: ''}", Publish("a", b"", False)),
        ("mqtt: {topic: a, payload: ff 00, format: hex}", Publish("a", b"\xff\0", False)),
        ("wait: {mqtt: a/#}", ForMessage("a/#", None, ())),
        ("wait: {mqtt: {topic: a, payload: ''}}", ForMessage("a", b"", ())),
        ("wait: {mqtt: {topic: +, contains: [007, é]}}", ForMessage("+", None, (b"007", "é".encode()))),
    ],
)
def test_a_payload_is_read_as_it_is_written(read, step, action):
    assert read(f"steps: [{step}]").steps[0].action == action


@pytest.mark.parametrize(
    ("text", "error"),
    [
        ("steps: [mqtt: a/+]", r"cannot have \+, #"),
        ("steps: [mqtt: {payload: go}]", "mqtt needs a topic"),
        ("steps: [mqtt: {topic: a, payload: {on: true}}]", "must be text; put it in quotes"),
        ("steps: [mqtt: {topic: a, payload: }]", "is empty"),
        ("steps: [mqtt: {topic: a, format: hex}]", "only to a payload"),
        ("steps: [mqtt: {topic: a, qos: 1}]", "unknown field 'qos'"),
        pytest.param(
            f"steps: [mqtt: {{topic: a, payload: {'x' * 17000}}}]", "at most 16384 bytes", id="large"
        ),
        ("steps: [wait: {mqtt: a/#/b}]", "the whole last level"),
        ("steps: [wait: {mqtt: {topic: a, contains: []}}]", "not empty"),
        ("setup: [mqtt: a]\nsteps: [sleep: 1s]", "retained mqtt"),
    ],
)
def test_a_faulty_step_is_refused(read, text, error):
    with pytest.raises(UserError, match=error):
        read(text)


def test_only_a_retained_message_can_be_sent_without_a_control_plane(read):
    steps = "steps: [stop-control-plane, mqtt: {topic: a, retain: true}, mqtt: b]"
    (problem,) = step_checks.problems(read(steps), Facts({}, True, False))
    assert "mqtt b: a message that is not retained needs start-control-plane" in str(problem)


@pytest.mark.parametrize("action", [Publish("a", b"", False), ForMessage("a", None, ())])
def test_a_physical_board_has_the_broker_only_as_a_worker(action):
    assert action.cable_problem(OnCable({}, (), is_alone=False)) == ""
    assert "only a control plane on this computer" in action.cable_problem(OnCable({}, (), is_alone=True))


def history_of(*topics):
    history = MessageHistory()
    for number, topic in enumerate(topics):
        history.all.append(Message(number, topic, b"%d" % number, False))
    return history


def test_each_of_many_messages_is_consumed_once_and_the_oldest_first():
    history, consumed = history_of("a", *["b"] * 2000, "a"), []
    while (search := MessageSearch(history, "a", lambda _: True)).is_found():
        consumed.append(search.consume().payload)
    assert consumed == [b"0", b"2001"]


def test_a_leading_wildcard_leaves_out_the_topics_of_devices():
    history = history_of("kube32/test/status", "homeassistant/x/config", "shed")
    assert [message.topic for message in history.on("#")] == ["shed"]
    assert [message.topic for message in history.on("kube32/#")] == ["kube32/test/status"]


def test_a_failed_search_lists_the_last_messages_of_its_topic_or_else_the_others():
    history = history_of(*["a"] * 9, "b", "kube32/test/status")
    for topic, numbers in (("a", [4, 5, 6, 7, 8]), ("c", [5, 6, 7, 8, 9])):
        search = MessageSearch(history, topic, lambda _: False)
        assert not search.is_found()
        assert search.last_messages(str) == [
            f"published at {n}: {'b' if n == 9 else 'a'} '{n}'" for n in numbers
        ]
