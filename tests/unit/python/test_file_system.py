"""A program's file operations lose no data."""

import sys
import textwrap

import pytest
from tests.unit.python import file_operations
from tests.unit.python.project_rig import App, project

from kube32.python.packing import private_modules
from kube32.wasm.files import FileTable

pytestmark = pytest.mark.tier("slow")


STORAGE = "storage: true\n"
HELPERS = """
import os

def save(path, text):
    with open(path, "w") as file:
        file.write(text)

def load(path):
    with open(path) as file:
        return file.read()

def error_of(function, *arguments):
    try:
        function(*arguments)
    except OSError as error:
        return error.errno
"""


@pytest.fixture
def start(tmp_path):
    def start(main, settings=STORAGE, data=None, **options):
        wanted = project(tmp_path / "app", HELPERS + textwrap.dedent(main), settings, data)
        return App(wanted, tmp_path, **options)

    return start


def stored(tmp_path):
    files = tmp_path / "files"
    return {
        path.relative_to(files).as_posix(): path.read_text() for path in files.rglob("*") if path.is_file()
    }


def store(tmp_path, files):
    (tmp_path / "files").mkdir(exist_ok=True)
    for name, text in files.items():
        (tmp_path / "files" / name).write_text(text)


@pytest.mark.parametrize("seed", range(3))
def test_random_operations_give_the_results_of_cpython(tmp_path, seed):
    app = App(project(tmp_path / "app", file_operations.SERVER, STORAGE), tmp_path, quota=12000)
    full = file_operations.compare(lambda batch: app.json("POST /", batch), tmp_path / "model", seed, 200)
    assert full >= 5
    assert app.table.blockers() == []


@pytest.mark.parametrize("settings", [STORAGE, ""])
def test_a_rename_needs_no_space_and_no_descriptor(start, settings):
    main = """
        save("log", "x" * 900), save("old", "y" * 100)
        held = [open(name, "w") for name in ("1", "2", "3")]
        os.rename("log", "old")
        print(os.listdir(), len(load("old")), os.statvfs("/")[1:4])
    """
    assert start(main, settings, quota=1024).log == ["['1', '2', '3', 'old'] 900 (512, 2, 0)"]


@pytest.mark.parametrize("write", ['save("settings", "n" * 5000)', 'open("settings", "w").write("n" * 5000)'])
def test_a_save_on_a_full_volume_keeps_the_old_file(start, write):
    main = f"""
        save("settings", "old"), save("log", "x" * 500)
        print(error_of(lambda: {write}), load("settings"))
    """
    assert start(main, quota=5000).log == ["28 old"]


def test_a_write_that_is_repeated_after_a_cleanup_is_stored(start):
    main = """
        save("settings", "old"), save("log", "x" * 500)
        with open("settings", "w") as file:
            print(error_of(file.write, "n" * 600))
            os.remove("log")
            file.write("n" * 600)
        print(len(load("settings")))
    """
    assert start(main, quota=1000).log == ["28", "600"]


@pytest.mark.parametrize("settings", [STORAGE, ""])
def test_a_listing_is_complete_and_takes_constant_memory(start, tmp_path, settings):
    store(tmp_path, {f"reading-of-day-{day:04}.csv": "1" for day in range(2500)})
    main = "open('a', 'w').close()\nprint(sum(entry[3] for entry in os.ilistdir()))"
    assert start(main, settings).run(60000).log == ["2500"]


def test_a_year_of_daily_files_can_be_listed_again_and_again_in_the_default_memory(start, tmp_path):
    store(tmp_path, {f"reading-{day:05}.csv": "" for day in range(366)})
    main = """
        import kube32
        kube32.route("/")(lambda request: [len(os.listdir()), os.listdir()[-1]])
    """
    app = start(main)
    assert [app.json("GET /") for _ in range(20)] == [[366, "reading-00365.csv"]] * 20


def test_a_file_that_was_read_and_never_closed_blocks_nothing(start):
    main = """
        for name in "abcd":
            save("/tmp/" + name, "1\\n2\\n")
        for line in open("/tmp/a"):
            pass
        os.remove("/tmp/a")
        whole, half = open("/tmp/b"), open("/tmp/c")
        print(whole.read().split(), half.readline().strip())
        os.rename("/tmp/c", "/tmp/e")
        print(half.readline().strip())
        os.remove("/tmp/e")
        print(error_of(half.read), whole.tell(), whole.seek(2), whole.read().strip())
        half.close()
        (lambda: open("/tmp/d").readline())()
    """
    app = start(main)
    assert (app.log, app.table.blockers()) == (["['1', '2'] 1", "2", "2 4 2 2"], [])


def test_a_data_file_is_replaced_and_never_hidden(start, tmp_path):
    main = """
        save("new", "second")
        os.rename("settings", "backup/settings")
        os.rename("new", "settings")
        print(load("backup/settings"), load("settings"))
        os.remove("settings"), os.remove("settings")
        print(load("settings"), error_of(save, "settings", "n" * 900), load("settings"))
    """
    app = start(main, STORAGE + "files: [settings]", {"settings": "first"}, quota=500)
    assert app.log == ["first second", "first 28 first"]


def test_a_rename_into_a_full_volume_changes_nothing(start, tmp_path):
    main = """
        save("kept", "old"), save("/tmp/large", "x" * 900), save("/tmp/small", "new")
        print(error_of(os.rename, "/tmp/large", "kept"), error_of(os.rename, "/tmp/large", "a/b/new"))
        print(load("kept"), os.listdir(), os.listdir("/tmp"))
        os.rename("/tmp/small", "kept")
    """
    assert start(main, quota=500).log == ["28 28", "old ['kept'] ['large', 'small']"]
    assert stored(tmp_path) == {"kept": "new"}


def test_the_working_folder_applies_to_every_function(start):
    main = """
        os.mkdir("logs"), os.chdir("logs"), save("a", "1"), os.rename("a", "b"), os.sync()
        print(os.getcwd(), os.listdir(), load("/logs/b"), os.listdir(".."), error_of(os.chdir, "b"))
        os.chdir("/")
        print(os.getcwd(), error_of(save, "logs", ""), error_of(os.rmdir, "logs/b"))
    """
    for settings in (STORAGE, ""):
        assert start(main + '    os.remove("logs/b"), os.rmdir("logs")', settings).log == [
            "/logs ['b'] 1 ['logs'] 20",
            "/ 21 20",
        ]


FLAT = {"logs-.-a.csv": "a", "logs-.-old-.-b.csv": "b", "logs-.-": "", "empty-.-": "", "logs.txt": "d"}
CONVERTED = {"logs/a.csv": "a", "logs/old/b.csv": "b", "logs.txt": "d"}


def test_the_flat_names_of_0_6_0_become_folders_before_boot_py_runs(start, tmp_path):
    store(tmp_path, FLAT)
    main = """
        print(os.listdir(), os.listdir("logs"), os.listdir("empty"), "_migrate" in globals())
        os.rename("logs", "other"), os.rename("other", "logs")
    """
    for _ in range(2):
        app = start(main, data={"boot.py": "print(open('logs/old/b.csv').read())"})
        assert app.log == ["b", "['empty', 'logs', 'logs.txt'] ['a.csv', 'old'] [] False"]
        assert stored(tmp_path) == CONVERTED


@pytest.mark.parametrize("steps", range(1, 5))
def test_the_next_start_completes_an_interrupted_conversion(start, tmp_path, monkeypatch, steps):
    store(tmp_path, FLAT)
    calls = iter(range(steps, -1, -1))

    def cut(function):
        return lambda *given, **options: function(*given, **options) if next(calls) > 1 else sys.exit()

    with monkeypatch.context() as patch, pytest.raises(SystemExit):
        for name in ("rename", "unlink"):
            patch.setattr(FileTable, name, cut(getattr(FileTable, name)))
        start("")
    assert stored(tmp_path) != CONVERTED
    assert (start("").log, stored(tmp_path)) == ([], CONVERTED)


def test_many_flat_names_are_converted_in_the_default_memory(start, tmp_path):
    names = [f"2027-{day:03}.csv" for day in range(250)]
    store(tmp_path, {f"logs-.-{name}": "" for name in names})
    assert start("print(sum(1 for _ in os.ilistdir('logs')))").run(5000).log == ["250"]
    assert sorted(stored(tmp_path)) == [f"logs/{name}" for name in names]


def test_a_conversion_overwrites_nothing(start, tmp_path):
    files = {"a": "file", "a-.-b": "flat", "c-.-d": "flat", "-.-": "morse", "..-.-e": "dots"}
    store(tmp_path, files)
    (tmp_path / "files/c").mkdir()
    (tmp_path / "files/c/d").write_text("real")
    assert [line.split()[3] for line in start("").log] == ["a-.-b", "c-.-d"]
    assert stored(tmp_path) == files | {"c/d": "real"}


@pytest.mark.parametrize("settings", [STORAGE, ""])
@pytest.mark.parametrize(("intent", "content"), [("new\nkept\n", "whole"), ("new kept ", "who")])
def test_a_rename_that_a_power_cut_interrupted_is_finished(start, tmp_path, settings, intent, content):
    store(tmp_path, {".renaming": intent, "new": "whole", "kept": "who"})
    assert start("print(open('kept').read(), '.renaming' in os.listdir())", settings).log == [
        f"{content} False"
    ]


@pytest.mark.parametrize("settings", [STORAGE, ""])
@pytest.mark.parametrize(
    "step", ['os.rename(name, name + ".sent")', 'save(name + ".bak", "")', 'os.mkdir("z" + name)']
)
def test_a_loop_over_ilistdir_does_not_meet_the_names_that_it_creates(start, tmp_path, settings, step):
    names = [f"2027-01-{day:02}.csv" for day in range(1, 61)]
    store(tmp_path, dict.fromkeys(names, "1"))
    main = f"""
        open("{names[0]}").close()
        seen = []
        for name, *_ in os.ilistdir():
            seen.append(name)
            save("{names[-1]}", "rewritten")
            {step}
        print(seen == {names}, len(list(os.ilistdir())) == len(os.listdir()))
    """
    assert start(main, settings).run(5000).log == ["True True"]


def test_a_loop_over_a_folder_skips_the_folders_that_a_write_creates(start):
    main = """
        for day in range(40):
            save("logs/2027-01-%02d.csv" % day, "")
        os.chdir("logs")
        print(len([save("/logs/sent/" + entry[0], "") for entry in os.ilistdir(".")]), len(os.listdir("sent")))
    """
    assert start(main).run(5000).log == ["40 40"]


def test_an_abandoned_listing_keeps_no_memory(start):
    main = """
        import gc
        def free_after(count):
            for number in range(count):
                save("file-%d" % number, ""), os.remove("file-%d" % number)
            gc.collect()
            return gc.mem_free()
        save("a", ""), save("b", "")
        any(os.ilistdir())
        print(free_after(5) - free_after(200) < 1000)
    """
    assert start(main).run(5000).log == ["True"]


@pytest.mark.parametrize("settings", [STORAGE, ""])
def test_named_functions_work_with_four_files_open_and_the_others_on_demand(start, settings):
    main = """
        held = [open("a", "w"), open("b", "w"), open("c", "w"), open("d", "w")]
        os.rename("a", "e"), os.mkdir("f")
        print(os.listdir(), os.stat("f")[0], os.rmdir("f"), len(list(os.ilistdir())), os.remove("e"))
        [file.close() for file in held]
        print(hasattr(os, "stat" + "vfs"), getattr(os, "get" + "cwd")(), hasattr(os, "mo" + "unt"))
    """
    assert start(main, settings).log == ["['b', 'c', 'd', 'e', 'f'] 16384 None 4 None", "True / False"]


def test_a_project_can_have_modules_with_the_names_of_the_librarys_private_ones(start):
    names = sorted(private_modules.names())
    main = f"""
        import micropython, time, {", ".join(names)}
        save("a/b", ""), os.rename("a/b", "c"), micropython.schedule(print, {" + ".join(f"{n}.OWN" for n in names)})
        print(os.stat("c")[6], "c" in os.listdir(), os.getcwd(), time.strftime("%Y", time.gmtime(0)))
    """
    app = start(main, data={f"{name}.py": "OWN = 1" for name in names})
    assert app.log == [str(len(names)), "0 True / 1970"]
