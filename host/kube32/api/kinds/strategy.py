"""`Strategy` holds the rules of one kind. verbs/writes.py and verbs/delete.py call its methods in this order:

Create: check_open, prepare_create, default, complete, validate_create, allocate.
Update: default, prepare_update, keep, validate_update, allocate.
Delete: check_delete, grace_s, terminate.
"""

from kube32.api.admission import fields
from kube32.api.admission.annotations import check_bus_settings
from kube32.api.admission.meta import check_metadata
from kube32.api.admission.modules import ModuleLookup
from kube32.api.admission.problems import Problems, check_schema
from kube32.api.schema.catalog import Catalog
from kube32.contract import Limits, Resource
from kube32.model.objects import Obj
from kube32.store import Entry, Store

_WITH_PODS = ("Pod", "Deployment", "DaemonSet", "Job")


class Strategy:
    """The rules of one kind. Kinds with special rules override some of the methods.

    Methods change objects in place. All of them may raise ApiFailure.
    """

    # Whether a PUT creates the object if it does not exist.
    created_by_update = False
    # Whether DELETE returns the deleted object instead of a Status.
    answers_deleted = False
    # Whether strategic merge patches are supported. Custom kinds have no merge keys, which these patches need.
    takes_strategic_patch = True
    # Whether the client may choose what happens to dependents when the object is deleted.
    has_dependents = True

    def __init__(self, store: Store, modules: ModuleLookup, catalog: Catalog, limits: Limits) -> None:
        self.store = store
        self.modules = modules
        self.catalog = catalog
        self.limits = limits

    # --- decoding ---

    def check_fields(self, resource: Resource, obj: Obj, mode: str, raw: bytes | None = None) -> list[str]:
        """Decodes the fields, drops unknown ones and returns the warnings. See admission.fields.check_fields."""
        said = fields.check_fields(resource, obj, mode, raw)
        self.rewrite(obj)
        return said

    def rewrite(self, obj: Obj) -> None:
        """Replaces other ways to write a field by its usual one, also in what a client applies."""

    def default(self, resource: Resource, obj: Obj) -> None:
        """Sets default values. Must be idempotent."""

    # --- create ---

    def check_open(self, resource: Resource) -> None:
        """Refuses new objects if the kind itself is being deleted."""

    def prepare_create(self, obj: Obj) -> None:
        """Sets the initial state of a new object. Its name and uid are already set, its default values are not."""

    def complete(self, resource: Resource, obj: Obj) -> None:
        """Sets fields that depend on other objects. They do not count as set by the client in managedFields."""

    def validate_create(self, resource: Resource, obj: Obj) -> list[str]:
        """Validates a new object and returns warnings. The error lists all problems."""
        problems = Problems(self.limits)
        check_metadata(resource, obj, problems)
        check_schema(resource, obj, problems)
        self.check(obj, problems)
        self.check_create(obj, problems)
        if resource.kind in _WITH_PODS:
            check_bus_settings({}, obj, problems)
        problems.refuse(resource, obj)
        return []

    # --- update ---

    def prepare_update(self, old: Obj, new: Obj, subresource: str) -> None:
        """Copies from the old object what this update must not change, or what the client left out."""

    def keep(self, old: Obj, new: Obj) -> list[str]:
        """Puts back what nobody may take from the object now. Returns a warning for each."""
        return []

    def validate_update(self, resource: Resource, old: Obj, new: Obj) -> list[str]:
        """Validates a changed object and returns warnings. The error lists all problems."""
        problems = Problems(self.limits)
        check_metadata(resource, new, problems)
        check_schema(resource, new, problems)
        self.check(new, problems)
        self.check_update(old, new, problems)
        if resource.kind in _WITH_PODS:
            check_bus_settings(old, new, problems)
        problems.refuse(resource, new)
        return []

    # --- checks beyond the schema ---

    def check(self, obj: Obj, problems: Problems) -> None:
        """Checks what must always hold for objects of this kind."""

    def check_create(self, obj: Obj, problems: Problems) -> None:
        """Checks only new objects: for expensive checks, or for rules that older objects may break."""

    def check_update(self, old: Obj, new: Obj, problems: Problems) -> None:
        """Refuses changes that an update must not make."""

    # --- after validation ---

    def allocate(self, obj: Obj, old: Obj | None = None) -> None:
        """Assigns values that must be unique in the cluster, such as IP addresses."""

    # --- delete ---

    def check_delete(self, obj: Obj) -> None:
        """Refuses to delete objects that the cluster needs."""

    def grace_s(self, obj: Obj, asked: int | None) -> int:
        """Returns the seconds until a deleted object is removed. `asked` is the client's wish."""
        return 0

    def terminate(self, obj: Obj) -> None:
        """Changes an object whose deletion begins."""

    # --- conversion ---

    def shown(self, resource: Resource, entry: Entry) -> Entry:
        """Converts a stored object to the version of the resource."""
        return entry

    def stored(self, resource: Resource, obj: Obj) -> Obj:
        """Converts an object to the version in which it is stored."""
        return obj
