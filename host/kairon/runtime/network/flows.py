"""A guest's entries in the kernel's connection tracking table, which a live migration copies to its target."""

import re
from itertools import islice
from typing import Annotated, Literal

from pydantic import Field

from kairon.runtime.network.tools import run
from kairon.runtime.request import Address, Strict

# For each direction. Together they fit into a migration's prepare request.
_MOST = 16384
_ENTRY = re.compile(
    r"^(?P<protocol>\w+) +\d+ \d+ (?:(?P<state>[A-Z_0-9]+) )?"
    r"src=\S+ dst=(?P<to>\S+) (?:sport=(?P<from_port>\d+) dport=(?P<to_port>\d+) )?.*?"
    r"src=\S+ dst=(?P<reply_to>\S+)(?: sport=(?P<reply_from_port>\d+) dport=(?P<reply_to_port>\d+))?",
    re.MULTILINE,
)
# The tuple in which the guest is the source shows a connection as the guest sees it, whatever NAT the node does.
_DIRECTIONS = {"inbound": ("--reply-src", "reply_"), "outbound": ("--orig-src", "")}
_CLOSED = ("TIME_WAIT", "CLOSE")
# The timeouts must outlast the transfer; the first packet resets them.
_RESTORED = {"tcp": "--state ESTABLISHED -t 86400", "udp": "-t 3600"}
_Port = Annotated[int, Field(ge=0, le=65535)]


class Flow(Strict):
    """One connection. The ports are 0 for a protocol that has none."""

    direction: Literal["inbound", "outbound"]
    protocol: str
    peer: Address
    peer_port: _Port
    guest_port: _Port
    state: str = ""


async def tracked(address: str) -> list[Flow]:
    """Returns the connections of the guest with this address."""
    found = []
    for direction, (option, side) in _DIRECTIONS.items():
        listing = await run("conntrack", "-L", option, address)
        for entry in islice((one for one in _ENTRY.finditer(listing) if one["state"] not in _CLOSED), _MOST):
            flow = {
                "direction": direction,
                "protocol": entry["protocol"],
                "peer": entry[f"{side}to"],
                "peer_port": int(entry[f"{side}to_port"] or 0),
                "guest_port": int(entry[f"{side}from_port"] or 0),
                "state": entry["state"] or "",
            }
            found.append(Flow.model_validate(flow))
    return found


async def replace(address: str, flows: list[Flow]) -> None:
    """Deletes the stale entries of an address, and inserts the TCP and UDP connections among `flows`."""
    # Entries of the node's own DNAT, such as kube-proxy's, have another original destination and stay.
    for option in ("--orig-src", "--orig-dst"):
        await run("conntrack", "-D", option, address, check=False)  # fails if there is none
    lines = []
    for flow in flows:
        if flow.protocol in _RESTORED and flow.state != "SYN_SENT":
            ends = [(address, flow.guest_port), (flow.peer, flow.peer_port)]
            (source, sport), (target, dport) = ends if flow.direction == "outbound" else reversed(ends)
            key = f"-p {flow.protocol} -s {source} -d {target} --sport {sport} --dport {dport}"
            lines.append(f"-A {key} -u SEEN_REPLY,ASSURED {_RESTORED[flow.protocol]}\n")
    if lines:
        await run("conntrack", "--load-file", "-", script="".join(lines))
