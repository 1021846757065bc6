"""Evaluates Kairon's RBAC rules."""

from kairon.kinds.tables import NAMES


async def may(world, user, verb, resource, group=NAMES.group):
    name, _, subresource = resource.partition("/")
    attributes = {
        "namespace": "default",
        "verb": verb,
        "group": group,
        "resource": name,
        "subresource": subresource,
    }
    review = {"spec": {"user": user, "resourceAttributes": attributes}}
    return (await world.client.create("SubjectAccessReview", review))["status"]["allowed"]
