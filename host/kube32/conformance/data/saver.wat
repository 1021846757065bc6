;; Each POST adds 1 to the number in its saved state. It responds with two i32: the result of k32_state_load, and
;; the number. A DELETE only asks k32_stop to add 1.
(module
  (import "env" "k32_resp_begin" (func $begin (param i32 i32 i32)))
  (import "env" "k32_resp_write" (func $write (param i32 i32) (result i32)))
  (import "env" "k32_state_load" (func $load (param i32 i32) (result i32)))
  (import "env" "k32_state_save" (func $save (param i32 i32) (result i32)))
  (memory 1)
  (func $reload
    (i32.store (i32.const 4) (i32.const 0))
    (i32.store (i32.const 0) (call $load (i32.const 4) (i32.const 4))))
  (func $add
    (i32.store (i32.const 4) (i32.add (i32.load (i32.const 4)) (i32.const 1)))
    (drop (call $save (i32.const 4) (i32.const 4)))
    (call $reload))
  (func (export "k32_stop") (if (i32.load (i32.const 8)) (then (call $add))))
  (func (export "k32_alloc") (param i32) (result i32) (i32.const 1024))
  (func (export "k32_handle") (param $request i32) (param i32) (result i32)
    (call $reload)
    (if (i32.eq (i32.load8_u (local.get $request)) (i32.const 80))
      (then (call $add)))
    (if (i32.eq (i32.load8_u (local.get $request)) (i32.const 68))
      (then (i32.store (i32.const 8) (i32.const 1))))
    (call $begin (i32.const 200) (i32.const 0) (i32.const 0))
    (call $write (i32.const 0) (i32.const 8))))
