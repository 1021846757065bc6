"""The cluster's RBAC: creates the built-in roles, keeps the index up to date and decides requests.

The built-in roles are Kubernetes' own, as far as Kube32 has the resources. The role `view` may also read nodes,
namespaces, modules, ingress classes, leases and checkpoints, but not the checkpoints' data. In profiles without
role objects, the same rules apply to the groups system:masters and kube32:view.
"""

import logging
from functools import cache
from typing import cast

import orjson

from kube32.api.admission import metadata
from kube32.api.http import UserInfo
from kube32.api.rbac import aggregation
from kube32.api.rbac.index import Decision, Index
from kube32.api.rbac.rules import Attributes, compile_rules, missing
from kube32.contract import Limits, resource_of
from kube32.contract.rbac import AUTOUPDATE, builtin_bindings, builtin_roles
from kube32.model.objects import Obj
from kube32.store import Change, NotFound, StorageFull, Store, StoreError

_log = logging.getLogger(__name__)
KINDS = ("Role", "ClusterRole", "RoleBinding", "ClusterRoleBinding")


def _builtin() -> list[Obj]:
    """Returns the built-in roles, with the rules of those that aggregate others, and their bindings."""
    return cast(list[Obj], orjson.loads(_builtin_json()))


@cache
def _builtin_json() -> bytes:
    """Aggregation takes a while, and a process may start many clusters."""
    return orjson.dumps([*aggregation.filled(builtin_roles()), *builtin_bindings()])


class Rbac:
    """Decides with the roles and bindings in a store. Thread-safe."""

    def __init__(self, store: Store, limits: Limits) -> None:
        self._store = store
        self.limits = limits
        self._roles = resource_of("ClusterRole")
        self.offered = limits.profile in self._roles.profiles
        self.index = Index(limits.rbac_users)
        self._bootstraps = False
        if not self.offered:
            self._hold_builtin()
            return
        for kind in KINDS:
            prefix = resource_of(kind).prefix
            store.subscribe(prefix, self._changed)
            for entry in store.scan(prefix)[0]:
                self.index.apply(entry.key, entry.obj)

    def decide(self, user: UserInfo, wanted: Attributes) -> Decision:
        """Decides whether a binding allows the action."""
        return self.index.decide(user, wanted)

    def bootstrap(self) -> None:
        """Creates missing built-in roles and bindings, and adds missing rules to existing ones."""
        if not self.offered:
            return
        self._bootstraps = True  # the built-in roles come filled
        for obj in _builtin():
            try:
                self._ensure(obj)
            except StorageFull as error:
                # Who cannot start cannot make room either.
                _log.warning("cannot store %s %s: %s", obj["kind"], obj["metadata"]["name"], error)
        self._bootstraps = False
        self._aggregate()

    def _ensure(self, builtin: Obj) -> None:
        key = resource_of(builtin["kind"]).object_key("", builtin["metadata"]["name"])
        if self._store.get(key) is None:
            builtin["metadata"].update(uid=metadata.new_uid(), creationTimestamp=metadata.now())
            self._store.put(key, builtin)
        elif builtin["kind"] == "ClusterRole" and not aggregation.is_aggregated(builtin):
            self._reconcile(key, builtin)

    def _reconcile(self, key: str, builtin: Obj) -> None:
        """Adds rules that a built-in role from an older release lacks. Its annotation `autoupdate` can forbid this."""

        def more(stored: Obj) -> Obj | None:
            if (stored["metadata"].get("annotations") or {}).get(AUTOUPDATE) != "true":
                return None
            lacking = missing(
                compile_rules(stored.get("rules")), builtin["rules"], self.limits.rbac_rule_parts
            )
            return {**stored, "rules": [*(stored.get("rules") or ()), *lacking]} if lacking else None

        self._store.update(key, more)

    def _changed(self, change: Change) -> None:
        """Receives every change of a role or binding, in order."""
        obj = None if change.type == "DELETED" else change.entry.obj
        self.index.apply(change.key, obj)
        if change.key.startswith(self._roles.prefix) and not self._bootstraps:
            self._aggregate()

    def _aggregate(self) -> None:
        """Updates the rules of the first aggregated ClusterRole that is out of date.

        That change triggers the next call.
        """
        roles = [entry.obj for entry in self._store.scan(self._roles.prefix)[0]]
        for role in roles:
            if aggregation.is_aggregated(role):
                rules = aggregation.rules_of(role, roles)
                if not aggregation.same(rules, role.get("rules") or []):
                    self._fill_in(role["metadata"]["name"], rules)
                    return

    def _fill_in(self, name: str, rules: list[Obj]) -> None:
        def fill(stored: Obj) -> Obj | None:
            return {**stored, "rules": rules} if aggregation.is_aggregated(stored) else None

        try:
            self._store.update(self._roles.object_key("", name), fill)
        except NotFound:
            return
        except StoreError as error:
            _log.warning("cannot update the rules of ClusterRole %s: %s", name, error)

    def _hold_builtin(self) -> None:
        """Adds the built-in roles and bindings to the index, for profiles that do not store them."""
        for obj in _builtin():
            self.index.apply(resource_of(obj["kind"]).object_key("", obj["metadata"]["name"]), obj)
