"""Renders what the contract says about a built-in driver as a C header."""

import json

from kube32.contract.devices import DESCRIPTIONS, readings_of
from kube32.model.devices import variable_name
from kube32.model.objects import Obj


def driver_header(driver: str) -> str:
    """The macros and tables that firmware/modules/drivers/driver.h and the driver's source use."""
    description = DESCRIPTIONS[driver]
    actions = [{"action": name, **members} for name, members in description["actions"].items()]
    lines = [f"#define CONTRACT_ACTIONS {_members({'actions': actions})}"]
    if description["readings_by"]:
        (key,) = description["readings_by"]
        choices = (readings_of(driver, {key: value}) for value in description["config"][key]["of"])
        lines.append(
            f"static const char *const readings_by_choice[] = {{{', '.join(map(_members, choices))}}};"
        )
    elif not description["unit_by"]:
        entities = {"entities": description["entities"]} if description["entities"] else {}
        members = _members({"readings": description["readings"], "actions": actions, **entities})
        lines.append(f"#define CONTRACT_DESCRIPTION {members}")
    for key, setting in description["config"].items():
        arguments = [variable_name("CONFIG_", key), *_arguments(setting)]
        lines.append(f"#define {variable_name('SETTING_', key)} {json.dumps(arguments)[1:-1]}")
    return "\n".join([*lines, ""])


def _members(value: Obj) -> str:
    """A string literal with the members of a JSON object."""
    return json.dumps(json.dumps(value, ensure_ascii=False, separators=(",", ":"))[1:-1], ensure_ascii=False)


def _arguments(setting: Obj) -> list[str | float]:
    """What follows the name in a call of choice_setting, bool_setting, number_setting or real_setting."""
    default = setting.get("default", 0)
    match setting["type"]:
        case "choice":
            return ["|".join(setting["of"])]
        case "bool":
            return [int(default)]
        case "int":
            return [default, setting["max"]]
        case "number":
            return [default, setting.get("min", 0), setting["max"]]
    return []
