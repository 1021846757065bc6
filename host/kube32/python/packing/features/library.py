"""Replaces or adds library modules. A program gets only those that its code needs."""

import ast
from collections.abc import Collection, Mapping

from kube32.python.analysis import uses
from kube32.python.analysis.needs import Needs
from kube32.python.packing import asyncio_edits, optional
from kube32.python.packing import library as packing_library
from kube32.python.source.references import References
from kube32.python.source.settings import Settings

_MQTT = {"umqtt/simple.py": "_mqtt_simple.py", "umqtt/robust.py": "_mqtt_robust.py"}
_THREAD = {"_thread.py": "_second_thread.py", "_lock.py": "_lock.py"}
_TO_THREAD = {"asyncio/threads.py": "_to_thread.py"}
_HASHLIB = {"hashlib.py": "_sha1.py"}
_PIN = "machine/_pin.py"
_I2C, _TIME, _SELECT = "machine/_i2c.py", "time.py", "select.py"
_TLS, _TLS_LINK = "tls.py", "_tls_link.py"
# The names that a program must have to get each option.
_TLS_OPTIONS = {
    "PEER": {"cipher", "getpeercert", "verify_callback"},
    "CERTIFICATES": {"getpeercert", "verify_callback"},
    "CALLBACK": {"verify_callback"},
    "SUITES": {"get_ciphers", "set_ciphers"},
}


def replacements(program: Mapping[str, References], needs: Needs, settings: Settings) -> dict[str, str]:
    """The private module that is packed at each of these paths. `program` has the project's files."""
    found: dict[str, str] = {}
    if settings.has_own_broker and "kube32.driver" not in needs.names:
        found |= _MQTT
    if found:
        found = {path: found[path] for path in found.keys() & packing_library.reached(program)}
    own = set(map(packing_library.module_name, program))
    imported = {name.partition(".")[0] for file in program.values() for name, _ in file.imports}
    names_sha1 = any("sha1" in file.words for file in program.values())
    if names_sha1 and "hashlib" in imported - own:
        found |= _HASHLIB
    if uses.starts_thread(program):
        found |= _THREAD
    if uses.awaits_thread(program):
        found |= _TO_THREAD
    return found


def compiled(replaced: Mapping[str, str]) -> dict[str, bytes]:
    """Those from `replacements`, by path."""
    return {
        path: packing_library.compiled_text(path, packing_library.sources()[each])
        for path, each in replaced.items()
    }


def variants(
    library: Collection[str],
    enabled: Collection[str],
    trees: Collection[ast.Module],
    needs: Needs,
    settings: Settings,
    replaced: Collection[str],
) -> dict[str, bytes]:
    """The modules with an option set, and those that the options import. `enabled` are the paths from optional.py."""
    options: dict[str, dict[str, object]] = {path: {} for path in library}
    added: list[str] = []

    def use(name: str, *paths: str) -> None:
        for path in options.keys() & paths:
            options[path][f"_USES_{name}"] = 1

    omits_stop = any(uses.may_omit_stop(node) for tree in trees for node in ast.walk(tree))
    if _I2C in library and omits_stop:
        use("HELD_WRITES", _I2C, _TIME, _SELECT)
        added.append("_held_writes.py")
    if _TLS in library:
        use("SECURE_LINK", "socket.py")
        options[_TLS_LINK] = {}
        added += [_TLS_LINK, "_tls_errors.py"]
        names = uses.attribute_names(trees)
        for option in (option for option, words in _TLS_OPTIONS.items() if words & names):
            use(option, _TLS, _TLS_LINK)
        if names & _TLS_OPTIONS["SUITES"]:
            added.append("_tls_suites.py")
    if needs.has_default_spi_pins:
        use("DEFAULT_PINS", "machine/_spi.py")
    if _I2C in library and uses.needs_soft_bus(trees):
        use("SOFT_BUS", _I2C)
        added.append("machine/_soft_i2c.py")
    if needs.analog_with_mode and _PIN in library:
        options[_PIN]["_USES_ANALOG_PINS"] = sum(1 << pin for pin in needs.analog_with_mode)
    if "machine.RTC" in needs.names:
        options.setdefault(_TIME, {})
        use("RTC", "machine/_system.py", _TIME, optional.LOCAL_TIME)
        if optional.LOCAL_TIME in library:
            options[optional.LOCAL_TIME]["_TABLE"] = settings.zone_table
        added += ["machine/_rtc.py", "_calendar.py"]
    awaits_thread = _TO_THREAD.keys() <= set(replaced)
    if awaits_thread or "_thread.py" in replaced:
        use("THREAD", "_http.py")
    found = {path: packing_library.compiled(path) for path in added}
    if awaits_thread:
        found |= asyncio_edits.with_threads()
    for path, values in options.items():
        if values:
            found |= optional.variant(path, is_enabled=path in enabled, **values)
    return found
