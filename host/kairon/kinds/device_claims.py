"""A Machine's ResourceClaims, and the nodes on which their allocations are valid."""

from kairon.kinds.machine import Impossible
from kairon.kinds.tables import words
from kube32.client.api import ApiClient, ApiError
from kube32.client.kinds import custom
from kube32.client.objects import Obj, labels_of, name_of, namespace_of, spec_of, status_of

_CLAIM = custom("resource.k8s.io", "v1", "ResourceClaim", "resourceclaims")


async def allocated_claims(client: ApiClient, machine: Obj) -> list[Obj]:
    """Returns the claims of spec.deviceClaims. Raises Impossible if one is missing or not allocated."""
    claims = []
    for row in spec_of(machine).get("deviceClaims") or []:
        try:
            claim = await client.get(_CLAIM, row["name"], namespace_of(machine))
        except ApiError as error:
            if not error.is_not_found:
                raise
            claim = {}
        if not status_of(claim).get("allocation"):
            raise Impossible(words("devices_missing", name=row["name"]))
        claims.append(claim)
    return claims


def is_available_on(claim: Obj, node: Obj) -> bool:
    """Whether the node matches the allocation's nodeSelector. Without one, every node does."""
    return selects_node(status_of(claim)["allocation"].get("nodeSelector"), node)


def selects_node(selector: Obj | None, node: Obj) -> bool:
    """Whether the node matches a NodeSelector. Without one, every node does."""
    return selector is None or any(_matches(term, node) for term in selector.get("nodeSelectorTerms") or [])


def _matches(term: Obj, node: Obj) -> bool:
    results = [_holds(rule, labels_of(node).get(rule["key"])) for rule in term.get("matchExpressions") or []]
    results += [_holds(rule, name_of(node)) for rule in term.get("matchFields") or []]
    return bool(results) and all(results)


def _holds(rule: Obj, value: str | None) -> bool:
    operator, values = rule["operator"], rule.get("values") or []
    if operator in ("In", "NotIn"):
        return (value in values) == bool(operator == "In")
    if operator in ("Exists", "DoesNotExist"):
        return (value is not None) == bool(operator == "Exists")
    try:
        difference = int(value or "") - int(values[0])
    except ValueError, IndexError:
        return False
    return difference > 0 if operator == "Gt" else difference < 0
