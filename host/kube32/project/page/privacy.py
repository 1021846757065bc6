"""Takes out of a public page what its visitors must not learn: hidden rows, tags, and the rules that tell of them.

The page's module enforces the result (firmware/modules/page/privacy.h), so none of it reaches a browser.
"""

import re
from collections.abc import Collection
from dataclasses import replace

from kube32.model.objects import Obj
from kube32.page.module import Content, Privacy
from kube32.project.page.layout import Layout

_TAG_UNIT = "uid"
_MAIN_READINGS = ("on", "mode", "state")
# The members of a report that explain its output. An error is never shown, because it may quote a value.
_DECISION = ("reason", "by", "resumes", "off_at")
_BY_NAME = ("units", "ranges", "classes", "controls", "decimals")
_NAME = re.compile(r"[\w.-]+")
_HIDDEN_RULE = {"name": "a hidden rule", "isHidden": True}


def for_public(content: Content, layout: Layout, undescribed: Collection[str]) -> Content:
    """`undescribed` are the Devices whose readings are unknown. Any of those may be a tag, so none is shown."""
    cards: list[Obj] = []
    members: dict[str, list[str]] = {}
    withheld: set[str] = set()
    for whole in content.devices:
        device = whole["name"]
        names = {*whole["units"], *whole["outputs"], *whole["actions"], *whole["actions"].get("set", ())}
        names -= {action for action, parameters in whole["actions"].items() if parameters}
        left_out = {
            name for name in names if whole["units"].get(name) == _TAG_UNIT or layout.hides(device, name)
        }
        withheld |= {f"{device}.{name}" for name in left_out}
        card = _without(whole, left_out)
        is_hidden = layout.hides(device, "")
        if left_out or is_hidden or device in undescribed:
            members |= _shown_members(card, left_out)
        if is_hidden and not (names - left_out):
            withheld.add(device)
        else:
            cards.append(card)
    rules, hidden_rules = _rules(content.rules, layout, members)
    withheld |= {content.rules["rules"][number]["name"] for number in hidden_rules} - set(members)
    if rules:
        rules["endpoints"] = [None if _is_withheld(name, withheld) else name for name in rules["endpoints"]]
    shown_names = _names(cards, rules) if withheld or hidden_rules else []
    return replace(
        content,
        devices=cards,
        rules=rules,
        layout=_layout(content.layout, withheld, {card["name"] for card in cards}),
        privacy=Privacy(members, hidden_rules, int(content.rules.get("id", 0)), shown_names),
    )


def _names(cards: list[Obj], rules: Obj) -> list[str]:
    """As Privacy.names. The reason of a shown output could otherwise name a hidden rule or interlock member."""
    names = [
        rules.get("name", ""),
        *(rule["name"] for rule in rules.get("rules", ()) if rule != _HIDDEN_RULE),
    ]
    for card in cards:
        names += [f"{card['name']}.{name}" for name in ("on", *card["outputs"]) if name in card["units"]]
    return names


def _is_withheld(key: str, withheld: set[str]) -> bool:
    return not withheld.isdisjoint((key, key.partition(".")[0]))


def _without(card: Obj, names: set[str]) -> Obj:
    def shown(by_name: Obj) -> Obj:
        return {name: value for name, value in by_name.items() if name not in names}

    actions = shown(card["actions"])
    if settable := shown(actions.pop("set", {})):
        actions["set"] = settable
    lists = {field: [name for name in card[field] if name not in names] for field in ("folded", "outputs")}
    return card | {field: shown(card[field]) for field in _BY_NAME} | lists | {"actions": actions}


def _shown_members(card: Obj, left_out: set[str]) -> dict[str, list[str]]:
    """As Privacy.members, for a Device and its named outputs."""
    readings = [f".{name}" for name in card["units"]]
    decision = list(_DECISION) if readings and left_out.isdisjoint(_MAIN_READINGS) else []
    fade = ["level_pct"] if ".brightness_pct" in readings else []
    found = {card["name"]: ["ok", "uptime_ms", *decision, *fade, *readings]}
    for output in card["outputs"]:
        fade = ["level_pct"] if f".{output}_brightness_pct" in readings else []
        found[f"{card['name']}.{output}"] = ["ok", "uptime_ms", *_DECISION, *fade, ".on"]
    return found


def _rules(summary: Obj, layout: Layout, members: dict[str, list[str]]) -> tuple[Obj, list[int]]:
    """The public summary, and the numbers of the rules that it leaves out. Their states would tell too much as well."""
    if not summary:
        return {}, []
    hidden = [number for number, rule in enumerate(summary["rules"]) if _is_hidden(rule, layout, members)]
    rules = [_HIDDEN_RULE if number in hidden else rule for number, rule in enumerate(summary["rules"])]
    return summary | {"rules": rules, "id": Privacy.CURRENT_RULES}, hidden


def _is_hidden(rule: Obj, layout: Layout, members: dict[str, list[str]]) -> bool:
    text = " ".join(str(clause) for key, clause in rule.items() if key not in ("name", "line"))
    if '"' in text or "'" in text or layout.settings.get(rule["name"], {}).get("hidden"):
        return True
    mentioned = (word.partition(".") for word in _NAME.findall(text))
    return any(device in members and f".{name}" not in members[device] for device, _, name in mentioned)


def _layout(layout: Obj, withheld: set[str], devices: set[str]) -> Obj:
    def is_shown(key: str) -> bool:
        return key in devices or not _is_withheld(key, withheld)

    settings = {key: value for key, value in layout["settings"].items() if is_shown(key)}
    return {"order": list(filter(is_shown, layout["order"])), "settings": settings}
