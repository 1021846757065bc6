;; A driver that publishes no events. Each POST changes its report from a reading to an error, or back.
(module
  (import "env" "k32_resp_begin" (func $begin (param i32 i32 i32)))
  (import "env" "k32_resp_write" (func $write (param i32 i32) (result i32)))
  (memory 1)
  (data (i32.const 0) "{\"ok\":true,\"readings\":{\"w\":1.5}}{\"ok\":false,\"error\":\"no signal\"}")
  (global $report (mut i32) (i32.const 0))
  (func (export "k32_alloc") (param i32) (result i32) (i32.const 1024))
  (func (export "k32_handle") (param $request i32) (param i32) (result i32)
    (if (i32.eq (i32.load8_u (local.get $request)) (i32.const 80))
      (then (global.set $report (i32.xor (global.get $report) (i32.const 32)))))
    (call $begin (i32.const 200) (i32.const 0) (i32.const 0))
    (call $write (global.get $report) (i32.const 32))))
