;; A PUT writes "." every 20 ms, and a DELETE writes as fast as it can. Both go on until a write fails.
;; A GET responds with an i32: the result of that write.
(module
  (import "env" "k32_resp_begin" (func $begin (param i32 i32 i32)))
  (import "env" "k32_resp_write" (func $write (param i32 i32) (result i32)))
  (import "env" "esp32_delay_ms" (func $sleep (param i32)))
  (memory 1)
  (data (i32.const 4) "first part.")
  (func (export "k32_alloc") (param i32) (result i32) (i32.const 1024))
  (func (export "k32_handle") (param $request i32) (param i32) (result i32) (local $method i32) (local $is_paced i32)
    (local.set $method (i32.load8_u (local.get $request)))
    (local.set $is_paced (i32.eq (local.get $method) (i32.const 80)))
    (call $begin (i32.const 200) (i32.const 0) (i32.const 0))
    (if (i32.eq (local.get $method) (i32.const 71))
      (then (return (call $write (i32.const 0) (i32.const 4)))))
    (drop (call $write (i32.const 4) (i32.const 10)))
    (loop $more
      (if (local.get $is_paced) (then (call $sleep (i32.const 20))))
      (i32.store (i32.const 0)
        (call $write (i32.const 14) (select (i32.const 1) (i32.const 4000) (local.get $is_paced))))
      (br_if $more (i32.gt_s (i32.load (i32.const 0)) (i32.const 0))))
    (i32.const 0)))
