"""The manual's Python code for pods."""

import re

from tests.support.manual import MANUAL


def python_blocks(pattern):
    """The pages on pytest have code for the user's computer."""
    pages = sorted(page for page in MANUAL.glob(pattern) if page.name != "pytest.md")
    blocks = [each for page in pages for each in re.findall(r"(?ms)^```python\n(.*?)^```", page.read_text())]
    return [block for block in blocks if "kube32.conformance" not in block]
