"""Released nodes and control planes tell some failures apart only by their text, so those texts must not change.

Otherwise a cluster of mixed versions would take a node's limit for a damaged snapshot, and discard the pod's state.
"""

import pytest

from kube32.contract.texts import sections

DISCARD = "(annotation kube32.io/empty-dir: Discard moves the pod without them)"
RELEASED = {
    "answers.data_displaced": "newer snapshots needed the space",
    "blockers.config_bytes": (
        "what the pod got from ConfigMaps and Secrets has {found} bytes, a snapshot has room for {limit}"
    ),
    "blockers.empty_dir": "emptyDir volume {volume} has {found} {unit}, a snapshot has room for {limit} "
    + DISCARD,
    "blockers.not_running": "container {container} is not running",
    "capacity.exceeded": "exceeded the control plane's capacity: it holds at most {limit} {what}",
    "hardware.no_listener": "no pod holds the keyboard",
    "migration.key_missing": "{kind} {name} has no key {key} and the target would have to read it",
    "migration.object_missing": "{kind} {name} does not exist and the target would have to read it",
    "failures.store": "the snapshot could not be stored: {cause}",
    "refusals.file_fault": 'the file "{path}" cannot be put in place: {cause}',
    "refusals.file_room": "the snapshot has {found} {unit} for volume {volume}, which has room for {limit}",
    "refusals.memory_limit": "the pod's memory limit allows {limit} bytes, the snapshot holds {found}",
    "refusals.restored_trap": "k32_restored failed: {cause}",
    "refusals.section_limit": "section {name} has {found} {unit}, the limit is {limit}",
    "statuses.configmap_key": "couldn't find key {key} in ConfigMap {namespace}/{name}",
    "statuses.configmap_missing": 'configmap "{name}" not found',
    "statuses.no_memory_now": "the node's memory is in use at the moment",
    "statuses.secret_key": "couldn't find key {key} in Secret {namespace}/{name}",
    "statuses.secret_missing": 'secret "{name}" not found',
    "statuses.volume_key": "references non-existent config key: {key}",
    "traps.stack": "call stack exhausted",
}


@pytest.mark.parametrize("key", RELEASED)
def test_a_text_that_releases_recognize_is_unchanged(key):
    section, name = key.split(".")
    assert sections()[section][name] == RELEASED[key]
