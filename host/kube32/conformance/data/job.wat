;; An entry-point pod that fits in 4 KiB: it logs a line and exits with 0.
(module
  (import "env" "k32_log" (func $log (param i32 i32)))
  (memory 1 1)
  (data (i32.const 0) "done")
  (func (export "main") (result i32) (call $log (i32.const 0) (i32.const 4)) (i32.const 0)))
