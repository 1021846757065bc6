"""Pins every pod to the digest of its WebAssembly module, and checks that inline modules are there.

The pin is the annotation kube32.io/wasm-sha256. A new version under the same module name
therefore never changes a pod that already runs or moves. A module that came with the object is kept by its digest,
which stands in the annotation kube32.io/wasm-base64 by now (data/inline_modules.py).
"""

import re
from collections.abc import Mapping
from typing import Protocol

from kube32.api.admission.annotations import annotation_path
from kube32.api.admission.problems import Problems
from kube32.contract import NAMES, text
from kube32.model.images import digest_in, module_of
from kube32.model.objects import Obj
from kube32.model.pins import is_pin, pin_of, pins
from kube32.model.releases import is_before

_INLINE = NAMES.ann_wasm_base64
_KEPT = re.compile(r"sha256:([0-9a-f]{64})")


class ModuleLookup(Protocol):
    """What admission needs to know about stored Modules."""

    def digest_of(self, name: str) -> str | None:
        """Returns the digest of the Module's current data, or None if the Module or its data does not exist."""

    def min_release(self, digest: str) -> str:
        """Returns the oldest release that has a stored module's imports, or "" if any node in the window has them."""


def _containers(pod: Obj) -> list[tuple[str, Obj]]:
    """Returns every container with its field path."""
    spec: Obj = pod.get("spec") or {}
    return [
        (f"spec.{kind}[{index}]", container)
        for kind in ("initContainers", "containers")
        for index, container in enumerate(spec.get(kind) or ())
    ]


def _annotations(pod: Obj) -> dict[str, str]:
    return (pod.get("metadata") or {}).get("annotations") or {}


def _inline(pod: Obj) -> str | None:
    """The digest of the module that came with the pod or template, None if there is none."""
    found = _KEPT.fullmatch(_annotations(pod).get(_INLINE, ""))
    return None if found is None else found[1]


def check_modules(pod: Obj, problems: Problems) -> None:
    """Checks that a pod or pod template whose image is wasm://inline/NAME brought a module."""
    written = _annotations(pod).get(_INLINE)
    if written is not None and not _KEPT.fullmatch(written):
        problems.invalid(annotation_path(_INLINE), _shortened(written), text.module_refusals.inline_form())
        return
    for _, container in _containers(pod):
        image = str(container.get("image", ""))
        if image.startswith(NAMES.image_inline) and written is None:
            problems.required(annotation_path(_INLINE), text.module_refusals.inline_missing(image=image))
            return


def check_template_modules(old: Obj | None, new: Obj, problems: Problems) -> None:
    """Checks the inline module of an owner's pod template, if the template is new or changed."""
    before, after = (template_of(obj) for obj in (old or {}, new))
    if old is None or (_annotations(before), _containers(before)) != (
        _annotations(after),
        _containers(after),
    ):
        check_modules(after, problems.within("spec.template"))


def template_of(owner: Obj) -> Obj:
    """Returns the pod template of a workload, {} if missing."""
    return (owner.get("spec") or {}).get("template") or {}


def _shortened(value: str) -> str:
    return value if len(value) <= 24 else f"{value[:24]}..."


def check_pins(old: Obj, new: Obj, problems: Problems) -> None:
    """Refuses changes of the digests while the images stay as they are. Only a missing one may be added."""
    if not changed_images(old, new):
        before, after = _annotations(old), _annotations(new)
        for name, value in before.items():
            if is_pin(name) and value != after.get(name):
                problems.forbidden(annotation_path(name), text.validation.module_fixed())


def changed_images(old: Obj, new: Obj) -> list[str]:
    """Returns the field paths of what names another module than before: images, or the inline module."""
    paths = [
        f"{path}.image"
        for (path, was), (_, container) in zip(_containers(old), _containers(new), strict=False)
        if was.get("image") != container.get("image")
    ]
    if _inline(old) != _inline(new):
        paths.append(annotation_path(_INLINE))
    return paths


def pin_changed(old: Obj, new: Obj, modules: ModuleLookup) -> None:
    """After a change of images: pins the new ones, in place. Containers whose image stays keep their module.

    So they do when a client writes annotations of its own in place of all that were there.
    """
    before = _annotations(old)
    if not changed_images(old, new):
        now = _annotations(new)
        if lost := {name: value for name, value in before.items() if is_pin(name) and name not in now}:
            new["metadata"]["annotations"] = {**now, **lost}
        return
    modules_of = {c.get("name"): (c.get("image"), before.get(pin_of(old, c))) for _, c in _containers(old)}
    after = {n: v for n, v in _annotations(new).items() if not (is_pin(n) and before.get(n) == v)}
    for _, container in _containers(new):
        image, pinned = modules_of.get(container.get("name"), (None, None))
        if pinned and image == container.get("image") and pinned != _inline(old):
            after.setdefault(pin_of(new, container), pinned)
    _add_pins(new, after, modules, {})


def pin_module(pod: Obj, modules: ModuleLookup, noted: Mapping[str, str] | None = None) -> None:
    """Sets kube32.io/wasm-sha256 on a pod, in place.

    The digest is the one in the image (echo@sha256:...), the one that the pod's controller has `noted` for the image
    (admission/revisions.py), that of the named Module's current data, or that of the inline module. If there is none
    yet, the annotation stays unset and the kubelet pins the pod when it starts.
    What the annotation said before counts only for a pod that is restored, whose state belongs to that module: others
    are often copies of a pod that ran something else. Containers whose image differs from the first one's have an
    annotation of their own, sha256.kube32.io/<container>.
    """
    annotations = dict(_annotations(pod))
    if not annotations.get(NAMES.ann_restore_from):
        annotations = {name: value for name, value in annotations.items() if not is_pin(name)}
    _add_pins(pod, annotations, modules, noted or {})


def note_min_release(pod: Obj, modules: ModuleLookup) -> None:
    """Raises kube32.io/min-release to what the pod's pinned modules need, in place."""
    for pinned in pins(_annotations(pod)).values():
        needed, noted = modules.min_release(pinned), _annotations(pod).get(NAMES.ann_min_release)
        if needed and (noted is None or is_before(noted, needed)):
            pod["metadata"]["annotations"] = {**_annotations(pod), NAMES.ann_min_release: needed}


def _add_pins(pod: Obj, annotations: dict[str, str], modules: ModuleLookup, noted: Mapping[str, str]) -> None:
    """Gives the pod these annotations, with the digest of each container that has none."""
    for _, container in _containers(pod):
        name = pin_of(pod, container)
        if name not in annotations:
            image = container.get("image", "")
            found = noted.get(image) or _digest(pod, image, modules)
            if found is not None:
                annotations[name] = found
    if annotations != _annotations(pod):
        pod.setdefault("metadata", {})["annotations"] = annotations


def _digest(pod: Obj, image: str, modules: ModuleLookup) -> str | None:
    """The digest of the module that an image currently refers to, or None.

    The inline module is that of wasm://inline/NAME, and of any other name that no Module has. What wasm://sd/NAME means
    the node knows, whose storage may have it.
    """
    if image.startswith((NAMES.image_inline, NAMES.image_stored)):
        return _inline(pod)
    if image.startswith(NAMES.image_oci):
        return None
    name = module_of(image)
    return digest_in(image) or (modules.digest_of(name) if name else None) or _inline(pod)


def digest_to_note(template: Obj, image: str, modules: ModuleLookup) -> str | None:
    """The digest that an image of a template means now, None if there is none yet, or if it can mean no other."""
    if digest_in(image) or image.startswith((NAMES.image_inline, NAMES.image_stored)):
        return None
    return _digest(template, image, modules)
