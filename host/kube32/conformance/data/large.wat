;; A request pod with 256 KiB of memory, whose snapshot exceeds a devkit's pool.
(module
  (import "env" "k32_resp_begin" (func $begin (param i32 i32 i32)))
  (memory 4 4)
  (func (export "k32_alloc") (param i32) (result i32) (i32.const 8))
  (func (export "k32_handle") (param i32 i32) (call $begin (i32.const 200) (i32.const 0) (i32.const 0))))
