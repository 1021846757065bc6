"""One nftables table for each tap, named like it.

Scripts contain only numbers and addresses that `request.py` has parsed and reformatted, and never a policy's name.
"""

import json
from collections.abc import Iterable, Iterator
from ipaddress import IPv4Network, collapse_addresses
from typing import Any

from kairon.kinds.network_values import port_range
from kairon.runtime.network.tools import run
from kairon.runtime.request import Policy, Tap

_BY_POLICY = ("rate-limit", "denied-cidr", "port-not-allowed", "destination-not-allowed")
_AUDIT = "audit-"
_QUIESCE = "migration-quiesce"
_REASONS = (*_BY_POLICY, "not-ipv4", "invalid-address", _QUIESCE, *(_AUDIT + one for one in _BY_POLICY))
_RECENT = "size 256; flags dynamic,timeout; timeout 10m;"
_WITH_PORTS = "{ tcp, udp, sctp }"
_DHCP = "ip daddr 255.255.255.255 udp sport 68 udp dport 67"
_BYTES_PER_MBIT = 125_000


async def load(device: str, tap: Tap, quiesced: bool) -> None:
    """Replaces the rules in one transaction. Counters keep their values."""
    await run("nft", "-f", "-", script=script(device, tap, quiesced))


async def remove(device: str) -> None:
    """Deletes the table, if it exists."""
    await run("nft", "-f", "-", script=f"add table inet {device}\ndelete table inet {device}\n")


async def loaded() -> set[str]:
    """The names of the existing tables."""
    return {line.split()[2] for line in (await run("nft", "list", "tables", "inet")).splitlines()}


def script(device: str, tap: Tap, quiesced: bool) -> str:
    """The input for nft."""
    enforced = [policy for policy in tap.policies if not policy.audit]
    stateful = any(policy.restricts or policy.deny_cidrs for policy in enforced)
    chains: dict[str, Iterable[str]] = {
        **{reason: _count(reason) for reason in _REASONS},
        "enforced": _filter(enforced, ""),
        "audited": _filter(tap.policies, _AUDIT) if enforced != tap.policies else [],
        # Before connection tracking, so that a forged packet cannot change the state of another machine's connection.
        "validate": [
            "type filter hook prerouting priority -310",
            f'iifname != "{device}" accept',
            "meta nfproto != ipv4 goto not-ipv4",
            f"ip saddr {{ 0.0.0.0, {tap.address} }} {_DHCP} limit rate 10/second accept",
            f"{_DHCP} goto rate-limit",
            # Not counted: the kernel loops the runtime's own DHCP broadcasts back.
            "ip daddr 255.255.255.255 udp sport 67 drop",
            f"ip saddr != {tap.address} goto invalid-address",
            "ip daddr 127.0.0.0/8 goto invalid-address",
        ],
        # Before DNAT, so that rules match the address that the guest used.
        "from-guest": [
            "type filter hook prerouting priority -160",
            f'iifname != "{device}" accept',
            f"{_DHCP} accept",
            "jump enforced",
            "jump audited",
        ],
        # The target would not know a connection accepted after the export, and would filter the guest's replies.
        "to-guest": [
            "type filter hook postrouting priority 0",
            f'oifname "{device}" ip daddr {tap.address} meta l4proto {_WITH_PORTS} ct state new goto {_QUIESCE}'
            if quiesced and stateful
            else "",
        ],
    }
    lines = [f"add table inet {device}", f"flush table inet {device}", f"table inet {device} {{"]
    for reason in _REASONS:
        lines += [
            f"counter {reason} {{ }}",
            f"set {reason}.ports {{ type ipv4_addr . inet_proto . inet_service; {_RECENT} }}",
            f"set {reason}.other {{ type ipv4_addr . inet_proto; {_RECENT} }}",
        ]
    for name, rules in chains.items():
        lines += [f"chain {name} {{", *(f"{rule};" for rule in rules if rule), "}"]
    return "\n".join([*lines, "}\n"])


def _count(reason: str) -> Iterator[str]:
    """The verdict is a rule of its own, because a full set ends the rule that updates it."""
    peer = "ip saddr" if reason == _QUIESCE else "ip daddr"
    yield f"meta l4proto {_WITH_PORTS} update @{reason}.ports {{ {peer} . meta l4proto . th dport counter }}"
    yield f"meta l4proto != {_WITH_PORTS} update @{reason}.other {{ {peer} . meta l4proto counter }}"
    yield f'counter name "{reason}" {"accept" if reason.startswith(_AUDIT) else "drop"}'


def _filter(policies: list[Policy], prefix: str) -> Iterator[str]:
    if mbps := min((one.max_egress_mbps for one in policies if one.max_egress_mbps), default=0):
        yield f"limit rate over {mbps * _BYTES_PER_MBIT} bytes/second goto {prefix}rate-limit"
    if pps := min((one.max_egress_pps for one in policies if one.max_egress_pps), default=0):
        yield f"limit rate over {pps}/second burst {pps} packets goto {prefix}rate-limit"
    # Not "established": a stricter policy also applies to the connections that the guest has already opened.
    yield "ct direction reply return"
    if denied := [cidr for policy in policies for cidr in policy.deny_cidrs]:
        yield f"{_to(denied)} goto {prefix}denied-cidr"
    restricting = [policy for policy in policies if policy.restricts]
    for policy in restricting:
        yield from (f"{_to(policy.allow_cidrs)} {match} return" for match in _services(policy))
    for policy in restricting:
        if policy.allow_ports:
            yield f"{_to(policy.allow_cidrs)} goto {prefix}port-not-allowed"
    if restricting:
        yield f"goto {prefix}destination-not-allowed"


def _to(cidrs: list[str]) -> str:
    merged = ", ".join(map(str, collapse_addresses(map(IPv4Network, cidrs))))
    return f"ip daddr {{ {merged} }}" if merged else ""


def _services(policy: Policy) -> Iterator[str]:
    ranges: dict[str, list[str]] = {}
    for protocol, first, last in sorted(set(map(port_range, policy.allow_ports))):
        ranges.setdefault(protocol, []).append(f"{first}-{last}" if last > first else str(first))
    yield from (f"{protocol} dport {{ {', '.join(ports)} }}" for protocol, ports in ranges.items())
    if policy.allow_icmp:
        yield "meta l4proto icmp"
    if policy.allow_cidrs and not ranges:
        yield ""


async def drops(device: str) -> list[dict[str, Any]]:
    """Returns the totals for each reason that has occurred, with its recent peers."""
    objects = json.loads(await run("nft", "-j", "list", "table", "inet", device))["nftables"]
    recent: dict[str, list[dict[str, Any]]] = {reason: [] for reason in _REASONS}
    for found in (one["set"] for one in objects if "set" in one):
        for element in (one["elem"] for one in found.get("elem", [])):
            key = dict(zip(("peer", "protocol", "port"), element["val"]["concat"], strict=False))
            recent[found["name"].partition(".")[0]].append(key | {"packets": element["counter"]["packets"]})
    return [
        {
            "reason": counter["name"].removeprefix(_AUDIT),
            "audit": counter["name"].startswith(_AUDIT),
            "packets": counter["packets"],
            "bytes": counter["bytes"],
            "recent": sorted(recent[counter["name"]], key=lambda row: -row["packets"]),
        }
        for counter in (one["counter"] for one in objects if "counter" in one)
        if counter["packets"]
    ]
