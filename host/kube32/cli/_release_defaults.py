"""How a project's files choose a release's defaults, and the settings that keep earlier ones in a stored object.

contract/release_defaults.yaml has the table.
"""

from collections.abc import Iterable
from contextlib import suppress
from pathlib import Path

from kube32.cli import manifests
from kube32.cli.errors import CliError
from kube32.contract import NAMES
from kube32.contract._release_defaults import RELEASES, has
from kube32.contract.devices import setting_key
from kube32.formats import _findings
from kube32.formats.devices import variable_name
from kube32.formats.objects import Obj, labels_of, name_of
from kube32.sdk import manifests as manifest_files
from kube32.sdk._project_files import DEVICES, MANIFEST, files_of
from kube32.sdk.errors import SdkError

FIELD = "defaults"
EARLIER = RELEASES[0]
MAX_AGE, UART_WAITS, CALLBACKS_WAIT = "max-age-s", "uart-waits", "callbacks-wait"


def chosen_in(folder: Path) -> str:
    """The release that devices.yaml or the label of a manifest names, or "". Raises CliError."""
    files, choices = files_of(folder), {}
    for name in filter(files.uses, (DEVICES, MANIFEST)):
        if node := files[name].fields.get(FIELD):
            choices[str(node.value)] = f"{folder / name}:{node.start_mark.line + 1}: {FIELD}"
        if name == DEVICES and "kind" not in files[name].fields:  # the short form has no labels
            continue
        with suppress(SdkError):  # the file's reader reports it
            for release in filter(None, map(label_of, manifest_files.read(folder / name))):
                choices[release] = f"{folder / name}: {NAMES.label_defaults}"
    for release, subject in choices.items():
        if release not in RELEASES:
            _findings.report(CliError(f"{subject} must be {', '.join(RELEASES[:-1])} or {RELEASES[-1]}"))
            return ""
    if len(choices) > 1:
        first, second, *_ = sorted(choices, key=RELEASES.index)
        raise CliError(f"{choices[first]} is {first}, but {choices[second]} is {second}; remove one")
    return next(iter(choices), "")


def label_of(obj: Obj) -> str:
    """The release whose defaults an object is marked with, or ""."""
    return str(labels_of(obj).get(NAMES.label_defaults, ""))


def has_setting(device: Obj, key: str) -> bool:
    """Whether its config has the key, in any spelling."""
    config = device["spec"].get("config")
    return isinstance(config, dict) and setting_key(key) in {setting_key(str(each)) for each in config}


def keep_earlier(obj: Obj, library: Iterable[str], release: str = EARLIER) -> None:
    """Gives a Python Device or workload the label and the settings of a release before 0.5.0.

    `library` has its modules' paths. The other rows of the table take effect in the packed program.
    """
    settings: Obj = {}
    if not has(release, UART_WAITS) and "machine/_uart.py" in library:
        settings[UART_WAITS] = "true"
    if not has(release, "max-age") and not manifests.pod_of(obj):
        settings[MAX_AGE] = 0
    if release == EARLIER:
        obj["metadata"]["labels"] = {**labels_of(obj), NAMES.label_defaults: release}
        _add_settings(obj, settings)


def let_callbacks_wait(obj: Obj) -> None:
    """Gives a Python Device or workload the setting with which no callback runs inside a handler."""
    _add_settings(obj, {CALLBACKS_WAIT: "true"})


def _add_settings(obj: Obj, settings: Obj) -> None:
    """A workload gets them as variables. Those that the object already has stay."""
    if pod := manifests.pod_of(obj):
        for key, value in settings.items():
            if (name := variable_name("CONFIG_", key)) not in manifests.env_names(pod, name_of(obj)):
                manifests.container_of(pod, name_of(obj)).setdefault("env", []).append(
                    {"name": name, "value": value}
                )
    elif isinstance(config := obj["spec"].get("config") or {}, dict):  # the API server refuses any other
        obj["spec"]["config"] = config | {
            key: value for key, value in settings.items() if not has_setting(obj, key)
        }
