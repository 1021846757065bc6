"""The templates of kube32_build."""

from functools import cache

from jinja2 import Environment

from kube32.sdk import rendering


@cache
def environment() -> Environment:
    """The environment of kube32_build/templates. It is shared, so each template is compiled once."""
    return rendering.environment("kube32_build")
