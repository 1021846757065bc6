"""The manual's Python code for pods."""

import re

from tests.conftest import ROOT


def python_blocks(pattern):
    pages = sorted(ROOT.glob(pattern))
    blocks = [each for page in pages for each in re.findall(r"(?ms)^```python\n(.*?)^```", page.read_text())]
    return [block for block in blocks if "kube32.conformance" not in block]
