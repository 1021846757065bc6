"""Rules of CustomResourceDefinitions, and of the objects of all custom kinds."""

from kube32.api.custom import acceptance, definitions, objects
from kube32.api.custom.resource import CustomResource
from kube32.api.kinds.strategy import Strategy
from kube32.api.status import ApiFailure
from kube32.contract import Resource, resource_of, text
from kube32.model.objects import Obj
from kube32.store import Entry


class DefinitionStrategy(Strategy):
    """Rules of CustomResourceDefinition."""

    def check_fields(self, resource: Resource, obj: Obj, mode: str, raw: bytes | None = None) -> list[str]:
        return super().check_fields(resource, obj, mode, raw) + definitions.check_fields(obj, mode)

    def default(self, resource: Resource, obj: Obj) -> None:
        definitions.default(obj)

    def validate_create(self, resource: Resource, obj: Obj) -> list[str]:
        super().validate_create(resource, obj)
        definitions.validate(resource, self.catalog, self.limits, None, obj)
        return definitions.warnings(obj)

    def validate_update(self, resource: Resource, old: Obj, new: Obj) -> list[str]:
        super().validate_update(resource, old, new)
        definitions.validate(resource, self.catalog, self.limits, old, new)
        return definitions.warnings(new) if old["spec"] != new["spec"] else []

    def terminate(self, obj: Obj) -> None:
        acceptance.hold(obj)


class CustomStrategy(Strategy):
    """Rules of all custom kinds. Their schemas say what is valid."""

    takes_strategic_patch = False

    def check_fields(self, resource: Resource, obj: Obj, mode: str, raw: bytes | None = None) -> list[str]:
        return objects.check_fields(_custom(resource), obj, self.limits, mode, raw)

    def default(self, resource: Resource, obj: Obj) -> None:
        objects.default(_custom(resource), obj, self.limits)

    def check_open(self, resource: Resource) -> None:
        """Refuses new objects if the definition of their kind is being deleted."""
        key = resource_of(definitions.KIND).object_key("", _custom(resource).definition)
        definition = self.store.get(key)
        if definition is None or definition.obj["metadata"].get("deletionTimestamp"):
            raise ApiFailure(405, text.custom.terminating_create(), details={})

    def validate_create(self, resource: Resource, obj: Obj) -> list[str]:
        objects.validate_create(_custom(resource), obj, self.limits)
        return []

    def validate_update(self, resource: Resource, old: Obj, new: Obj) -> list[str]:
        objects.validate_update(_custom(resource), old, new, self.limits)
        return []

    def shown(self, resource: Resource, entry: Entry) -> Entry:
        return objects.present(_custom(resource), entry, self.limits)

    def stored(self, resource: Resource, obj: Obj) -> Obj:
        return objects.to_stored(_custom(resource), obj)


def _custom(resource: Resource) -> CustomResource:
    assert isinstance(resource, CustomResource)
    return resource
