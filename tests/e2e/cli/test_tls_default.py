"""In every SDK, k32_net_tls verifies the server unless the program says otherwise."""

import pytest
import wasmtime

from kube32.contract import ABI
from kube32.project.build import build
from kube32.project.new import new_project
from kube32.project.source import Project
from kube32.sdk.languages import LANGUAGES
from tests.e2e.support.newcomer import ALL_TEMPLATES, need

# k32_tick passes its argument as the flags.
SOURCES = {
    "c": """#include "runtime/kube32.h"
K32_EXPORT("k32_tick") int32_t k32_tick(uint32_t flags) { return k32_net_tls(1, "a", 1, "", 0, flags); }
_Static_assert(K32_NET_UNVERIFIED == 2, "");
""",
    "rust": """mod kube32;
#[no_mangle]
pub extern "C" fn k32_tick(flags: u32) -> i32 {
    unsafe { kube32::abi::k32_net_tls(1, "a".as_ptr(), 1, "".as_ptr(), 0, flags) }
}
""",
    "zig": """const k32 = @import("kube32.zig");
export fn k32_tick(flags: u32) i32 { return k32.k32_net_tls(1, "a", 1, "", 0, flags); }
""",
    "assemblyscript": """import { k32_net_tls } from "./kube32";
export function k32_tick(flags: u32): i32 { return k32_net_tls(1, 0, 0, 0, 0, flags); }
""",
}
UNVERIFIED = 2
VERIFY, CERTIFICATES = ABI.constants["K32_NET_VERIFY"], ABI.constants["K32_NET_TLS_CERTIFICATES"]


@pytest.mark.parametrize("language", SOURCES if ALL_TEMPLATES else ["c"])
def test_the_node_is_told_to_verify(tmp_path, monkeypatch, language):
    need(language, monkeypatch)
    app = tmp_path / "app"
    new_project(app, language)
    (app / LANGUAGES[language].main).write_text(SOURCES[language])
    store = wasmtime.Store()
    module = wasmtime.Module(store.engine, build(Project(app)).read_bytes())
    linker = wasmtime.Linker(store.engine)
    (imported,) = (one for one in module.imports if one.name == "k32_net_tls")
    linker.define_func(ABI.module, imported.name, imported.type, lambda *arguments: arguments[-1])
    linker.define_unknown_imports_as_traps(module)
    tick = linker.instantiate(store, module).exports(store)["k32_tick"]
    passed = {
        flags: tick(store, flags)
        for flags in (0, VERIFY, CERTIFICATES, UNVERIFIED, UNVERIFIED | CERTIFICATES)
    }
    assert passed == {
        0: VERIFY,
        VERIFY: VERIFY,
        CERTIFICATES: VERIFY | CERTIFICATES,
        UNVERIFIED: 0,
        UNVERIFIED | CERTIFICATES: CERTIFICATES,
    }
