"""Creates and updates the copies of pods in the site, with their namespaces, configuration and modules."""

import re
from collections.abc import Awaitable, Callable, Iterator
from contextlib import contextmanager
from typing import TypeVar

import orjson

from kube32.bridge import names, translate
from kube32.bridge.clients import Clients
from kube32.bridge.clusters import Clusters
from kube32.bridge.configs import Configs
from kube32.bridge.translate import Refused
from kube32.client.api import ApiError
from kube32.contract import NAMES, resource_of, text
from kube32.model.images import module_of
from kube32.model.objects import (
    Obj,
    annotation,
    containers,
    is_finished,
    labels_of,
    name_of,
    namespace_of,
    spec_of,
    uid_of,
    version_of,
)
from kube32.oci.cache import ModuleCache
from kube32.oci.reference import OciError

T = TypeVar("T")
# The constant parts of the site's refusal at its limit, and of its warning about another, finished pod.
_COLLECTED = text.capacity.pod_collected(pod="|").partition("|")[2]
# A module runs alike without these fields, which ordinary manifests have. Their warnings do not hold a pod back.
_HARMLESS = re.compile(
    r" has a limited effect: |\.securityContext\.(?!privileged|sysctls)|\.volumes\[|\.tcpSocket"
    r"|\.(os|hostUsers|claims|protocol|bindMountOptions|recursiveReadOnly) has "
)
_WARNING = re.compile(r'299 - "((?:[^"\\]|\\.)*)"')


@contextmanager
def _refusals() -> Iterator[None]:
    """Turns refusals into Refused, for the pod's status. The work queue retries conflicts and lost connections."""
    try:
        yield
    except OciError as error:
        raise Refused(str(error), text.reasons.image_pull()) from None
    except ApiError as error:
        if error.is_conflict:
            raise
        unreadable = error.code == 403 and "cannot get resource" in str(error)
        hint = (
            "; to grant access, apply the output of "
            "kube32-cli bridge --name SITE --print-manifests --allow-namespace NS"
        )
        raise Refused(f"{error}{hint if unreadable else ''}") from None


def _marked(pod: Obj, *, is_closed: bool) -> Obj:
    """The pod with the labels that its copy gets."""
    labels = labels_of(pod) | ({names.NO_EGRESS: "true"} if is_closed else {})
    return pod | {"metadata": pod["metadata"] | {"labels": labels}}


class Copies:
    """Both methods raise Refused, ApiError (a conflict) or OSError."""

    def __init__(self, clusters: Clusters, configs: Configs, modules: ModuleCache, clients: Clients) -> None:
        self._clients = clients
        self._clusters = clusters
        self._site = clusters.site
        self._owner = clusters.site_owner
        self._configs = configs
        self._modules = modules

    async def create(self, pod: Obj) -> None:
        """Creates the copy."""
        policy = self._clients.closing_policy(pod, "Egress")
        copy = translate.site_pod(_marked(pod, is_closed=bool(policy)), self._owner)
        with _refusals():
            await self._owner.ensure(self._site, "Namespace", namespace_of(copy))
            answer = await self._with_capacity(lambda: self._dry_run(copy))
            warnings = [line for line in answer if names.PREFIX not in line and not line.endswith(_COLLECTED)]
            ignored = [line for line in warnings if line.startswith("spec.") and not _HARMLESS.search(line)]
            if ignored:
                raise Refused(f"the site does not support these fields of the pod: {'; '.join(ignored)}")
            await self._resolve_images(pod, copy)
            await self._configs.provide(copy)
            if policy:
                await self._close_egress(pod, policy)
            await self._with_capacity(lambda: self._site.create("Pod", copy))
        if spec_of(pod).get("runtimeClassName") != names.RUNTIME_CLASS:
            warnings.append(
                f"without runtimeClassName: {names.RUNTIME_CLASS}, "
                "Kubernetes may evict the pod while the site is unreachable"
            )
        for line in warnings:
            self._clusters.record(pod, "SiteWarning", line)

    async def update(self, pod: Obj, copy: Obj) -> None:
        """Applies changed labels, annotations, images and deadline."""
        policy = self._clients.closing_policy(pod, "Egress")
        if patch := translate.changes(_marked(pod, is_closed=bool(policy)), copy, self._owner):
            patch.setdefault("metadata", {})["uid"] = uid_of(copy)
            with _refusals():
                if policy and names.NO_EGRESS not in labels_of(copy):
                    await self._close_egress(pod, policy)
                await self._resolve_images(pod, patch)
                await self._site.patch("Pod", name_of(copy), patch, namespace_of(copy), type="strategic")

    async def _close_egress(self, pod: Obj, policy: str) -> None:
        """Gives the site a NetworkPolicy for the marked copies. It has no rules, so the site's own can add some."""
        namespace = names.NAMESPACE_PREFIX + namespace_of(pod)
        wanted = self._owner.new("NetworkPolicy", names.NO_EGRESS_POLICY, namespace)
        wanted["spec"] = {
            "podSelector": {"matchLabels": {names.NO_EGRESS: "true"}},
            "policyTypes": ["Egress"],
        }
        await self._site.apply("NetworkPolicy", wanted, namespace, manager=names.COMPONENT)
        message = (
            f"the bridge cannot enforce the egress rules of NetworkPolicy {policy}, so the pod reaches only what a "
            f"NetworkPolicy in the site's namespace {namespace} allows"
        )
        self._clusters.record(pod, "SiteEgressClosed", message)

    async def _with_capacity(self, create: Callable[[], Awaitable[T]]) -> T:
        """While a full site refuses, deletes the copies of finished pods, oldest first."""
        spent = None
        while True:
            try:
                return await create()
            except ApiError as error:
                if spent is None:
                    spent = sorted(self._reported_copies(), key=version_of)
                is_full = error.has_cause(text.causes.capacity_exceeded())
                if error.code != 403 or not is_full or not spent:
                    raise
            copy = spent.pop(0)
            try:
                await self._site.delete("Pod", name_of(copy), namespace_of(copy), uid=uid_of(copy), grace_s=0)
            except ApiError as error:
                if not (error.is_not_found or error.is_conflict):
                    raise

    def _reported_copies(self) -> Iterator[Obj]:
        for key, pod in self._clusters.pods.items.items():
            if is_finished(pod) and (copy := self._clusters.copy_of(key)) is not None and is_finished(copy):
                yield copy

    async def _dry_run(self, copy: Obj) -> list[str]:
        """Returns the site's warnings, which name each field that would have no effect."""
        async with await self._site.raw(
            "POST",
            resource_of("Pod").collection_path(namespace_of(copy)),
            query={"dryRun": "All", "fieldValidation": "Strict"},
            headers={"Content-Type": "application/json"},
            body=orjson.dumps(copy),
        ) as response:
            await self._site.check(response)
            await response.read()
            return _WARNING.findall(", ".join(response.headers.getall("Warning", ())))

    async def _resolve_images(self, pod: Obj, copy: Obj) -> None:
        for container in containers(copy, init=True):
            image = container["image"]
            if image.startswith(NAMES.image_oci):
                sha256 = await self._modules.pull(self._clusters.upstream, pod, container)
                container["image"] = f"{NAMES.image_prefix}{self._modules.name(sha256)}@sha256:{sha256}"
            elif "://" not in image and not annotation(pod, NAMES.ann_wasm_base64):
                name = module_of(image)
                if not name or await self._site.find("Module", name) is None:
                    raise Refused(
                        f'"{image}" is not a Module in the site, and the site cannot run container images: '
                        "use oci://REGISTRY/repository:TAG for a WebAssembly module",
                        text.reasons.image_pull(),
                    )
