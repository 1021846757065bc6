"""`kube32-cli push --to`: publishes a module to an OCI registry."""

import os
from pathlib import Path

from kube32.console.errors import UserError
from kube32.console.output import print_json
from kube32.oci import registry
from kube32.oci.credentials import Login
from kube32.oci.reference import OciError, Reference
from kube32.project.modules import read_module


def publish(file: Path, image: str, as_json: bool) -> int:
    """Validates and pushes the module, and prints its pinned reference. Raises UserError."""
    module, info = read_module(file)
    user, password = os.environ.get("KUBE32_REGISTRY_USER"), os.environ.get("KUBE32_REGISTRY_PASSWORD")
    if bool(user) != bool(password):
        raise UserError("set both KUBE32_REGISTRY_USER and KUBE32_REGISTRY_PASSWORD, or neither")
    try:
        digest = registry.publish(
            Reference.parse(image), module, Login(user, password) if user and password else None
        )
    except OciError as error:
        raise UserError(f"cannot push to {image}: {error}", 1) from None
    if as_json:
        print_json({"image": f"{image}@{digest}", "sha256": info.digest, "sizeBytes": info.size})
    else:
        print(f"{image}@{digest} pushed: {info.size} bytes")
    return 0
