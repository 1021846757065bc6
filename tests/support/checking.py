"""Runs `kube32-cli check`."""

import json
import re
import subprocess
from pathlib import Path

from click.testing import CliRunner
from tests.conftest import BIN

from kube32.cli.command import app
from kube32.project import folder as project_folder


def run(*words):
    return CliRunner().invoke(app, [str(word) for word in words], catch_exceptions=False)


def texts(found):
    """Each Finding as `deploy` prints it after the severity."""
    return [str(each) for each in found]


def count_readings(monkeypatch):
    """Returns a list that gets the folder of each reading of a project."""
    folders, collect = [], project_folder.collect

    def counted(source, *arguments, **options):
        folders.append(source)
        return collect(source, *arguments, **options)

    monkeypatch.setattr(project_folder, "collect", counted)
    return folders


def write(folder, files):
    for name, text in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text)
    return folder


def findings(folder, *options):
    words = ["check", folder, "-o", "json", *options]
    if Path(folder, "main.c").exists():  # a compiler needs real streams
        done = subprocess.run([BIN / "kube32-cli", *words], stdout=subprocess.PIPE, check=False)
    else:
        done = run(*words)
    return json.loads(done.stdout)["items"]


def assert_marked(folder, files, *options):
    """The findings are exactly those that comments such as `# error: PART OF THE MESSAGE` mark."""
    expected = [
        (f"{folder / name}:{number}: {mark[1]}: ", mark[2])
        for name, text in sorted(files.items())
        for number, line in enumerate(text.splitlines(), 1)
        if (mark := re.search("# (error|warning|note): (.*)", line))
    ]
    done = run("check", write(folder, files), *options)
    lines = done.stdout.splitlines()[:-1]
    assert len(lines) == len(expected), done.output
    for line, (start, part) in zip(lines, expected, strict=True):
        assert line.startswith(start) and part in line, line
    assert done.exit_code == any("error" in start.split()[-1] for start, _ in expected)


def printed(folder, files):
    """Returns the objects that `deploy --dry-run` prints for these files, by kind and name."""
    done = run("deploy", write(folder, files), "--dry-run", "-o", "json")
    assert done.exit_code == 0, done.output
    return {(obj["kind"], obj["metadata"]["name"]): obj for obj in json.loads(done.stdout)["items"]}
