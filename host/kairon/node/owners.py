"""Whose the machines of the runtime are: a Machine that was made anew, or one of another cluster, may have the name of
the one whose disk lies here.
"""

import json
import logging
from pathlib import Path

from kairon.kinds import files
from kairon.node.runtime import Record
from kube32.client.objects import Obj, status_of, uid_of

_LOG = logging.getLogger(__name__)


class Owners:
    """The uid of the Machine that each one ran for last, by the runtime's id, in a file."""

    def __init__(self, path: Path) -> None:
        self._path = path
        self._uids: dict[str, str] = {}
        try:
            self._uids = {str(key): str(uid) for key, uid in json.loads(path.read_bytes()).items()}
        except FileNotFoundError:
            pass
        except (OSError, ValueError, AttributeError) as error:
            _LOG.error(
                "cannot read the machine UIDs in %s; the file will be recreated: %s", path, files.why(error)
            )

    def get(self, identity: str) -> str:
        """Returns the uid, "" if nobody knows it."""
        return self._uids.get(identity, "")

    def is_foreign(self, record: Record, machine: Obj) -> bool:
        """Whether a VM with the Machine's name belongs to an earlier Machine, or to one of another cluster."""
        if not record.id or status_of(machine).get("runtimeID") == record.id:
            return False
        # A VM that has migrated here may have been adopted by another Machine since it was created.
        creator = "" if record.source else record.request.get("uuid") or ""
        return (self.get(record.id) or creator) not in ("", uid_of(machine))

    def note(self, identity: str, uid: str) -> None:
        """The machine runs for this one."""
        if self._uids.get(identity) != uid:
            self._uids[identity] = uid
            self._write()

    def keep(self, identities: set[str]) -> None:
        """Forgets all others, which are gone."""
        if gone := set(self._uids) - identities:
            for identity in gone:
                del self._uids[identity]
            self._write()

    def _write(self) -> None:
        try:
            self._path.parent.mkdir(parents=True, exist_ok=True, mode=0o700)
            files.write_json(self._path, self._uids)
        except OSError as error:
            _LOG.warning(
                "cannot record the UIDs of local machines in the --state directory: %s", files.why(error)
            )
