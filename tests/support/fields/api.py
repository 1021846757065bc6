"""Walks the fields that a client can send to the API."""

from dataclasses import dataclass

from tests.support.fields.table import evidence

from kube32.api.schema.schemas import Field, shapes

STORED, REFUSED, WARNED = "stored", "refused", "warned"
_ENVELOPE = ("apiVersion", "kind")


@dataclass(frozen=True)
class Use:
    """A field of the type `owner`. `above` are the fields that lead to it from the type `root`."""

    root: str
    above: tuple[Field, ...]
    owner: str
    field: Field

    @property
    def key(self):
        return self.owner, self.field.name

    @property
    def entry(self):
        return evidence("api").get(self.key)

    @property
    def path(self):
        """As the API writes it, with the first item of each list."""
        names = (each.name + "[0]" * (each.type.kind == "list") for each in self.above)
        return ".".join((*names, self.field.name))


def type_within(field):
    kind = field.type
    while kind.item:
        kind = kind.item
    return kind.name if kind.kind == "object" else ""


def request_types(resources):
    """The types of the bodies that a server with these resources takes."""
    found = {"DeleteOptions"}
    for resource in resources:
        if "create" in resource.verbs:
            found.add(resource.schema_name)
        found.update(sub.kind for sub in resource.subresources.values() if shapes().find(sub.kind))
    return sorted(found)


def uses(root, owner=None, above=()):
    """Yields each field at each of its paths. It omits the status, which clients read, and the members of a
    field that is warned of, refused or stored as a whole.
    """
    owner = owner or root
    is_body = not above or owner == "DeleteOptions"
    for field in shapes()[owner].fields.values():
        if is_body and field.name in (*_ENVELOPE, "status"):
            continue
        use = Use(root, above, owner, field)
        inner = type_within(field)
        is_frame = is_body and field.name in ("metadata", "spec")
        if not is_frame:
            yield use
        is_whole = field.idle or use.entry in (STORED, REFUSED, WARNED) or isinstance(use.entry, dict)
        if inner and not is_whole and field not in above:
            yield from uses(root, inner, (*above, field))
