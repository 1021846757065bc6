"""A program's stored files and data files, and what deploy says about them."""

import random
import subprocess
import sys

import pytest
from tests.support.checking import texts
from tests.unit.python.project_rig import App, has_claim, project

from kube32.console.errors import UserError

DATA = {"settings.json": '{"limit": 45}', "www/index.html": "<p>Grüße €\n" * 60 + "end", "www/empty": ""}
LISTED = "files: [settings.json, www]\n"
STORAGE = "storage: true\n"
# It prints the same under CPython, in a folder with DATA.
ORDINARY = """
import io, json, os

def save(path, text, mode="w"):
    with open(path, mode) as file:
        file.write(text)
        file.flush()

def load(path):
    with io.open(path) as file:
        return file.read()

def error_of(function, *arguments):
    try:
        function(*arguments)
    except OSError as error:
        return error.errno

print(json.load(open("settings.json"))["limit"], len(list(open("./www/index.html"))), repr(load("www/empty")))
os.mkdir("logs")
os.mkdir("logs/old")
print(os.listdir("logs"), os.listdir("logs/old"), error_of(os.mkdir, "logs"), error_of(os.listdir, "none"))
for day in (1, 2):
    save("logs/%d of May.csv" % day, "a", "a")
os.rename("logs/1 of May.csv", "logs/old/1.csv")
print(sorted(os.listdir("logs")), load("logs/../logs/old/1.csv"), error_of(os.rmdir, "logs/old"))
os.remove("logs/old/1.csv")
os.rmdir("logs/old")
print(os.listdir("logs"), os.path.isdir("logs"), os.path.isdir("www"), os.path.exists("logs/old"))
print(os.stat("www/index.html")[6], error_of(open, "www/empty", "x"), error_of(load, "none"))
save("www/index.html", "!", "a")
save("new", "{}")
os.rename("new", "settings.json")
print(load("www/index.html")[-4:], os.stat("www/index.html")[6], load("settings.json"), sorted(os.listdir("www")))
"""


def in_cpython(folder):
    return subprocess.check_output(
        [sys.executable, "-Xutf8", "main.py"], cwd=folder, encoding="utf-8"
    ).splitlines()


def test_files_and_folders_behave_as_in_cpython(tmp_path):
    wanted = project(tmp_path / "app", ORDINARY, STORAGE + LISTED, DATA)
    assert (App(wanted, tmp_path).log, texts(wanted.findings)) == (in_cpython(tmp_path / "app"), [])


def test_reading_data_files_needs_no_volume_and_blocks_no_migration(tmp_path):
    dice, lines = random.Random(1), ["text, raw = open('www/index.html'), open('www/index.html', 'rb')"]
    for _ in range(120):
        call = dice.choice(
            ["text.read({})", "text.readline()", "raw.read({})", "raw.readline({})", "raw.seek({}*40)"]
        )
        lines.append(f"print(list(map(ord, str({call.format(dice.randrange(25))})))[-30:], raw.tell())")
    wanted = project(tmp_path / "app", "\n".join(lines), LISTED, DATA)
    app = App(wanted, tmp_path)
    assert app.log == in_cpython(tmp_path / "app")
    assert (has_claim(wanted), app.table.blockers(), texts(wanted.findings)) == (False, [], [])


def test_a_stored_file_wins_until_it_is_removed(tmp_path):
    def run(main, **options):
        return App(
            project(tmp_path / "app", f"import os\n{main}", STORAGE + LISTED, DATA), tmp_path, **options
        ).log

    show = "print(open('/settings.json').read())"
    assert (
        run("for name in ('/settings.json', '/sd/settings.json'):\n with open(name, 'w') as f: f.write(name)")
        == []
    )
    assert run(f"{show}\nprint(os.listdir('/'))") == ["/settings.json", "['sd', 'settings.json', 'www']"]
    assert run(f"os.remove('settings.json')\n{show}") == [DATA["settings.json"]]
    assert run(f"os.remove('settings.json')\n{show}") == [DATA["settings.json"]]
    assert "28" in run("open('www/index.html', 'a')", quota=100)[-1]
    assert [file.name for file in (tmp_path / "files").rglob("*")] == ["sd", "settings.json"]
    (tmp_path / "files/uploaded").mkdir()
    (tmp_path / "files/uploaded/a").write_text("kept")
    (tmp_path / "files/.renaming").write_text("/volumes/files/settings.json\n/volumes/files/uploaded/a\n")
    assert run("print(open('/uploaded/a').read(), os.listdir('uploaded'))") == ["kept ['a']"]


@pytest.mark.parametrize(
    "path", ["name + '.txt'", "f'{name}.csv'", "'/a.txt'", "'/sd/a.txt'", "'/%s' % name"]
)
def test_an_open_without_storage_names_its_line_and_the_setting(tmp_path, path):
    main, folder = (
        f"def save(name):\n open({path}, 'w').close()\nif id(1): save(str(id(1)))",
        tmp_path / "app",
    )
    wanted = project(folder, main)
    (note,) = texts(wanted.findings)
    assert "main.py:2: open(" in note and '"storage: true"' in note and not has_claim(wanted)
    assert texts(project(folder, main, "storage: false").findings) == []
    wanted = project(folder, main, STORAGE)
    assert (texts(wanted.findings), App(wanted, tmp_path).log) == ([], [])
    assert len(list((tmp_path / "files").iterdir())) == 1


@pytest.mark.parametrize(
    "main", ["open('a', 'w'), open(str(id(1)))", "open('/tmp/%d' % id(1), 'w')", "def unused(a): open(a)"]
)
def test_a_program_that_has_its_volumes_gets_no_warning_and_no_further_code(tmp_path, main):
    wanted = project(tmp_path, main)
    start_check = {"_stored_modules.py", "__boot__.py"} if has_claim(wanted) else set()
    assert (texts(wanted.findings), set(wanted.program.script.program.library)) == (
        [],
        {"_repl.py"} | start_check,
    )


def test_unlisted_files_are_named(tmp_path):
    main = "def load(path):\n open(path)\nload('settings.json')"
    with pytest.raises(UserError, match=r"main\.py:2: settings\.json is not deployed"):
        project(tmp_path, main, files=DATA)
    main = main.replace("\nload", "\nif id(1): load")
    read, others = texts(project(tmp_path, main, files=DATA | {"README.md": ""}).findings)
    assert 'main.py:2: settings.json is not deployed; add "files: [settings.json]"' in read
    assert others.startswith(f"{tmp_path}/www/empty, {tmp_path}/www/index.html are left out")


@pytest.mark.parametrize(
    ("settings", "error"),
    [
        ("files: a.txt", "must be a list"),
        ("files: [none]", "No such file"),
        ("files: [../outside]", "inside the project"),
        ("files: [link]", "inside the project"),
        ("files: [secrets.yaml]", "read secrets with env"),
        ("files: [large]", "32768 bytes in all"),
        ("storage: 1Gi", "true or false"),
        ("timezone: Berlin", "did you mean 'Europe/Berlin'"),
    ],
)
def test_a_wrong_setting_is_refused(tmp_path, settings, error):
    (tmp_path / "app").mkdir()
    (tmp_path / "outside").touch()
    (tmp_path / "app/link").symlink_to(tmp_path / "outside")
    with pytest.raises(UserError, match=f"devices.yaml:1: .*{error}"):
        project(tmp_path / "app", "", settings, {"secrets.yaml": "A: b", "large": "x" * 32769})
