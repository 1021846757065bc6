"""What Kubernetes needs for a site: the RuntimeClass, and the bridge's account with its permissions."""

from collections.abc import Sequence
from importlib.resources import files

import jinja2

from kube32.bridge import names


def render(site: str, namespaces: Sequence[str]) -> str:
    """Returns YAML for kubectl apply. `site` and `namespaces` must be DNS labels."""
    source = files("kube32.bridge").joinpath("manifests.yaml.j2").read_text(encoding="utf-8")
    environment = jinja2.Environment(undefined=jinja2.StrictUndefined, trim_blocks=True)
    return environment.from_string(source).render(
        site=site, namespaces=dict.fromkeys(namespaces), names=names
    )
