"""Marks objects with labels, so that a client changes only what it has created."""

from dataclasses import dataclass
from http import HTTPStatus

from kube32.client.api import ApiClient, ApiError
from kube32.contract import resource_of
from kube32.model.objects import Obj, labels_of, name_of


@dataclass(frozen=True, slots=True)
class Owner:
    """The creator of the objects that have all of `labels`. `name` is for error messages."""

    name: str
    labels: dict[str, str]

    @property
    def selector(self) -> str:
        """The label selector of its objects."""
        return ",".join(f"{key}={value}" for key, value in self.labels.items())

    def owns(self, obj: Obj) -> bool:
        """Whether it created the object."""
        return self.labels.items() <= labels_of(obj).items()

    def check(self, obj: Obj) -> Obj:
        """Returns the object. Raises ApiError 403 if somebody else created it."""
        if not self.owns(obj):
            message = f'{obj["kind"]} "{name_of(obj)}" exists and was not created by {self.name}'
            raise ApiError(HTTPStatus.FORBIDDEN, "Forbidden", message)
        return obj

    def new(self, kind: str, name: str, namespace: str = "") -> Obj:
        """Returns an empty object with its labels."""
        metadata = {
            "name": name,
            "labels": dict(self.labels),
            **({"namespace": namespace} if namespace else {}),
        }
        return {"apiVersion": resource_of(kind).api_version, "kind": kind, "metadata": metadata}

    async def ensure(self, client: ApiClient, kind: str, name: str) -> Obj:
        """Returns a cluster-scoped object, which is created empty if it is missing. Raises ApiError."""
        return self.check(await client.find(kind, name) or await client.create(kind, self.new(kind, name)))
