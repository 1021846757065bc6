"""Sends commands along every route, and tells the model which were executed and which were given up."""

import http.client
import json
import socket
import struct
import time
from contextlib import closing, suppress
from typing import NamedTuple

from kube32.contract.mqtt import BOUNDS, STATUS_PATH
from tests.e2e.chaos.outputs.broker import BASE, STATUS
from tests.e2e.chaos.outputs.house import CONTROL, INGRESS_PORT, NODES, UNREACHABLE, WORKERS
from tests.e2e.support.desk import CORE
from tests.patience import PATIENCE_S
from tests.support.waiting import poll

GIVE_UP_S = 3
_ACTION_BYTES = 48
_RESET_ON_CLOSE = struct.pack("ii", 1, 0)
# A request's body ends with a URL of 12 bytes and an action. The pod responds with the result of that call.
CALLER = f"""(module
  (import "env" "k32_resp_begin" (func $begin (param i32 i32 i32)))
  (import "env" "k32_resp_write" (func $write (param i32 i32) (result i32)))
  (import "env" "k32_http_call" (func $call (param {"i32 " * 12}) (result i32)))
  (memory 1 1)
  (data (i32.const 16) "POST")
  (func (export "k32_alloc") (param i32) (result i32) (i32.const 1024))
  (func (export "k32_handle") (param $at i32) (param $length i32) (result i32) (local $action i32)
    (local.set $action (i32.sub (i32.add (local.get $at) (local.get $length)) (i32.const {_ACTION_BYTES})))
    (i32.store (i32.const 0) (call $call (i32.const 16) (i32.const 4)
      (i32.sub (local.get $action) (i32.const 12)) (i32.const 12) (i32.const 0) (i32.const 0)
      (local.get $action) (i32.const {_ACTION_BYTES}) (i32.const 32) (i32.const 512) (i32.const 8)
      (i32.const {GIVE_UP_S * 1000})))
    (call $begin (i32.const 200) (i32.const 0) (i32.const 0))
    (call $write (i32.const 0) (i32.const 4))))"""


class Route(NamedTuple):
    """`node` is where a command enters the cluster."""

    kind: str
    node: str = CONTROL

    def __str__(self):
        return f"{self.kind} on {self.node}"

    def passes(self, output):
        """The nodes that a command for this output goes through."""
        return {self.node} if self.node == output.node else {self.node, CONTROL, output.node}


MQTT = Route("MQTT")
ROUTES = (
    MQTT,
    Route("pods/proxy"),
    Route("services/proxy"),
    *(Route("Ingress", node) for node in NODES),
    *(Route("Service call", node) for node in WORKERS),
)


def _action(is_on, **members):
    return json.dumps({"action": "set", "on": is_on, **members}, separators=(",", ":"))


class Commands:
    def __init__(self, house, model, note):
        self.house, self.model, self._note = house, model, note
        self.executed = self.given_up = 0

    def attempt(self, output, route, is_on, timeout_s=GIVE_UP_S, before=lambda: None, **members):
        """Sends a command once. Returns whether it was acknowledged; otherwise it has been given up.

        `before` is called when the client has connected.
        """
        action = _action(is_on, **members)
        if route == MQTT:
            before()
            is_executed = self._publish(output, [action])
        else:
            is_executed = self._post(output, route, action, timeout_s, before)
        self._note(f"  {output.name} {action} by {route}: {'done' if is_executed else 'given up'}")
        self._record(output, is_on, is_executed)
        return is_executed

    def ensure(self, output, route, is_on, **members):
        """Repeats a command until it is acknowledged. The pin must then have its level."""
        poll(f"a command by {route}", lambda: self.attempt(output, route, is_on, 10, **members))
        self.model.check_pins(output.node)

    def burst(self, output, route, levels):
        """MQTT gets all at once, and as toggles where possible, so that a lost or repeated one shows."""
        self._note(f"  {output.name}: {len(levels)} commands by {route}")
        if route == MQTT:
            pairs = zip([None, *levels], levels, strict=False)
            actions = ["toggle" if before == (not now) else _action(now) for before, now in pairs]
            is_executed = self._publish(output, actions)
            for is_on in levels:
                self._record(output, is_on, is_executed)
        else:
            for is_on in levels:
                self._record(output, is_on, self._post(output, route, _action(is_on), 10))
        self.model.check_pins(output.node)

    def read(self, output):
        """The driver's readings, through the Ingress of its own node. None without them."""
        address = self.house.network.addresses[output.node]
        with (
            closing(http.client.HTTPConnection(address, INGRESS_PORT, timeout=10)) as connection,
            suppress(*UNREACHABLE),
        ):
            connection.request("GET", f"/{output.name}")
            return json.load(connection.getresponse()).get("readings")
        return None

    def _record(self, output, is_on, is_executed):
        output.possible = {output.state(is_on)} | (set() if is_executed else output.possible)
        output.commanded_s = time.monotonic()
        self.executed += is_executed
        self.given_up += not is_executed

    def _post(self, output, route, action, timeout_s, before=lambda: None):
        path, is_call = f"/{output.name}", route.kind == "Service call"
        if route.kind.endswith("/proxy"):
            connection, headers = self.house.api_connection(timeout_s)
            target = f"pods/{output.name}-driver" if route.kind == "pods/proxy" else f"services/{output.name}"
            path = f"{CORE}/{target}/proxy/"
        else:
            if is_call:  # the pod gives up, not its client
                path, timeout_s = f"/from-{route.node}", PATIENCE_S
                action = f"http://{output.name}/{action:{_ACTION_BYTES}}"
            address = self.house.network.addresses[route.node]
            connection, headers = http.client.HTTPConnection(address, INGRESS_PORT, timeout=timeout_s), {}
        with closing(connection):
            try:
                connection.connect()
                connection.sock.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, _RESET_ON_CLOSE)
                before()
                connection.request("POST", path, action.encode(), headers)
                response = connection.getresponse()
                body = response.read()
            except UNREACHABLE:
                return False
        return response.status == 200 and (not is_call or body == struct.pack("<i", 200))

    def _publish(self, output, payloads):
        """MQTT has no acknowledgement, but the bridge keeps a Device's commands in order and counts each that fails.

        So an invalid command follows. If its refusal is the only new warning, the others have been executed.
        """
        broker, status = self.house.broker, lambda: self.house.must("GET", STATUS_PATH)
        poll("the bridge is online", lambda: broker.latest.get(STATUS) == "online" and status()["connected"])
        before = status()["warnings"]
        for payload in (*payloads, '{"action":"none"}'):
            broker.publish(f"{BASE}/{output.name}/set", payload)
        expired_s = time.monotonic() + 2 * BOUNDS["deliver_ms"] / 1000

        def outcome():
            is_expired, now = time.monotonic() > expired_s, status()
            warnings = now["warnings"] - before
            if warnings and f"{output.name} refused a command" in now["lastWarning"]["message"]:
                return "executed" if warnings == 1 else "given up"
            return (is_expired or warnings > len(payloads)) and "given up"

        return poll("the bridge has handled the commands", outcome) == "executed"
