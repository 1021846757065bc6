"""A Python file is named as left out exactly if it is not packed."""

import re

import pytest
from tests.e2e.python.cluster import write
from tests.support.checking import texts

from kube32.project import folder as project_folder
from kube32.project.manifests import PodFlags


def read(folder, files):
    (folder / "lib").mkdir(parents=True)
    write(folder, {"main.py": "import kube32"} | files)
    return project_folder.read(folder, "", PodFlags())


@pytest.mark.parametrize(
    ("files", "left_out"),
    [
        ({"boot.py": "import a", "a.py": ""}, []),
        ({"main.py": "__import__('a')", "a.py": ""}, []),
        ({"main.py": "__import__(str('a'))", "lib/a.py": ""}, ["a.py"]),
        ({"main.py": "import a", "a.py": "if __name__ == '__main__': import b", "b.py": ""}, ["b.py"]),
        ({"main.py": "import a", "a.py": "if __name__ == '__main__': pass\nelse: import b", "b.py": ""}, []),
        ({"main.py": "import a", "a.py": "", "lib/a.py": "import b", "b.py": ""}, ["a.py", "b.py"]),
    ],
)
def test_each_file_is_either_packed_or_named(tmp_path, files, left_out):
    wanted = read(tmp_path / "app", files)
    named = [
        name
        for note in texts(wanted.findings)
        for name in re.findall(r"\w+\.py", note.partition("left out")[0])
    ]
    assert sorted(named) == left_out
    assert len(wanted.program.script.program.modules) == len({"main.py", *files}) - len(left_out)


def test_an_https_address_in_boot_py_counts(tmp_path):
    files = {"boot.py": "URL = 'https://example.com'", "main.py": "import requests\nrequests.get(URL)"}
    [request] = read(tmp_path / "app", files).program.script.program.needs.requests
    assert request.url == "https://example.com"
