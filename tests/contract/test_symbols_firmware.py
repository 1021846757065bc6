"""Both engines show Rust symbols by the same readable names."""

import random

from kube32.wasm.symbols import demangled
from tests.contract.firmware import plain, script, word

NAMES = {
    "k32_handle": "k32_handle",
    "_ZN4core9panicking9panic_fmt17h9ec1c8305a7da9aeE": "core::panicking::panic_fmt",
    "_ZN3app4main28_$u7b$$u7b$closure$u7d$$u7d$17h9ec1c8305a7da9aeE": "app::main::{closure}",
    "_ZN5alloc7raw_vec19RawVec$LT$T$C$A$GT$4grow17h9ec1c8305a7da9aeE": "alloc::raw_vec::RawVec<T,A>::grow",
    "_RNvNtCs1a_4core9panicking9panic_fmt": "core::panicking::panic_fmt",
    "_RNvCs1a_7___rustc12___rust_abort": "__rustc::__rust_abort",
    "_RNCNvCs1a_3app4mains_0B3_": "app::main::{closure}",
    "_RNvMs_C3appNtB4_6Sensor4read": "app::Sensor::read",
    "_RNvXC3appRINtB2_4RingAhj10_KpENtNtC4core3fmt5Debug3fmt": "app::Ring::fmt",
    "_RINvC3app3runTFG_UKCRL0_eEuDNtB2_4Iterp4ItemhEL_EE": "app::run",
    "_RNvYhNtC3app4Show4show": "app::Show::show",
    "_RNvB_4loop": "_RNvB_4loop",
    "_RNvC3app9cut": "_RNvC3app9cut",
    "_R" + "I" * 5000: "_R" + "I" * 98,
}


def on_firmware(symbols, folder):
    return [plain(name).decode() for name in script([f"demangle {word(s)}" for s in symbols], folder)]


def test_symbols_become_paths(tmp_path):
    assert [demangled(symbol) for symbol in NAMES] == on_firmware(NAMES, tmp_path) == list(NAMES.values())


def test_the_engines_agree_on_damaged_symbols(tmp_path):
    dice, symbols = random.Random(1), []
    for _ in range(3000):
        symbol = dice.choice(list(NAMES))[:100]
        at = dice.randrange(len(symbol))
        inserted = "".join(dice.choices("BCDEFIKMNXY_$019psu", k=dice.randrange(3)))
        symbols.append(symbol[:at] + inserted + symbol[at + dice.choice([0, 1, 1, 99]) :])
    assert on_firmware(symbols, tmp_path) == [demangled(symbol) for symbol in symbols]
