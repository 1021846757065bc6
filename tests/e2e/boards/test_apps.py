"""Several apps on a Cardputer: one has the keys and the screen, and Alt+Tab switches."""

from contextlib import closing

import pytest

from tests.conftest import SimCluster

# Shows its name and the letters that it has got, after each key. After "!" it reads no more.
APP = """(module
  (import "env" "k32_key_event" (func $key (result i32)))
  (import "env" "k32_display_text" (func $text (param i32 i32 i32 i32 i32 i32) (result i32)))
  (memory (export "memory") 1) (data (i32.const 0) "NAME:") (global $length (mut i32) (i32.const 2))
  (func $draw (drop (call $text (i32.const 0) (i32.const ROW) (i32.const 0)
    (global.get $length) (i32.const 0xffff) (i32.const 0))))
  (func (export "k32_init") (result i32) (call $draw) (i32.const 0))
  (func (export "k32_tick") (param i32) (result i32) (local $key i32)
    (if (i32.eq (i32.load8_u (i32.sub (global.get $length) (i32.const 1))) (i32.const 33))
      (then (return (i32.const 0))))
    (local.set $key (call $key))
    (if (i32.lt_u (i32.sub (local.get $key) (i32.const 33)) (i32.const 0x200)) (then
      (i32.store8 (global.get $length) (local.get $key))
      (global.set $length (i32.add (global.get $length) (i32.const 1)))))
    (if (i32.or (i32.const ALWAYS) (i32.gt_s (local.get $key) (i32.const 0))) (then (call $draw)))
    (i32.const 0)))"""


@pytest.mark.parametrize("kind", ["simulator", "firmware"])
def test_alt_tab_passes_the_keys_and_the_screen_on(tmp_path, kind):
    with closing(SimCluster(tmp_path)) as cluster:
        cluster.control_plane()
        (cluster.board if kind == "firmware" else cluster.worker)("card", "--hardware", "cardputer")

        def board(*words, **options):
            return cluster.cli("board", "card", *words, **options)

        def shows(text, hidden):
            board("wait", "text", text)
            assert "timed out" in board("wait", "text", hidden, "--timeout", "0.2", code=1)

        for name, row, always in (("A", "0", "1"), ("B", "20", "0")):
            source = APP.replace("NAME", name).replace("ROW", row).replace("ALWAYS", always)
            cluster.deploy_wat(
                tmp_path, name.lower(), source, "--node", "card", "--tick", "20ms", "--memory", "4Ki"
            )
        board("type", "buymilk")
        shows("B:buymilk", hidden="A:")
        board("press", "x", "Alt+Tab", "1", "2")
        shows("A:12", hidden="B:")
        board("press", "!")
        board("wait", "text", "A:12!")
        board("press", "q", "Alt+Tab", "y")
        shows("B:buymilkxy", hidden="A:")
        cluster.deploy_wat(tmp_path, "c", source.replace("B:", "C:"), "--node", "card", "--memory", "4Ki")
        shows("C:", hidden="B:")
        cluster.kubectl("delete", "pod", "a")
        cluster.kubectl("delete", "pod", "c")
        shows("B:buymilkxy", hidden="C:")
