;; The driver of _scripted_driver.py. A PUT replaces its three responses with the last 3072 bytes of the request.
;; A POST is logged. Each response takes 1024 bytes: its status and its length in 16 bits each, then its body.
;; Memory: 0 the response to GET /describe, 1024 to another GET, 2048 to a POST, 3072 the request.
(module
  (import "env" "k32_log" (func $log (param i32 i32)))
  (import "env" "k32_resp_begin" (func $begin (param i32 i32 i32)))
  (import "env" "k32_resp_write" (func $write (param i32 i32) (result i32)))
  (memory 1 1)
  (data (i32.const 0) "\94\01")
  (data (i32.const 1024) "\94\01")
  (func $respond (param $at i32)
    (call $begin (i32.load16_u (local.get $at)) (i32.const 0) (i32.const 0))
    (drop (call $write (i32.add (local.get $at) (i32.const 4)) (i32.load16_u offset=2 (local.get $at)))))
  (func (export "k32_alloc") (param i32) (result i32) (i32.const 3072))
  (func (export "k32_handle") (param $at i32) (param $size i32)
    (if (i32.eq (i32.load (local.get $at)) (i32.const 0x20545550)) (then ;; "PUT "
      (memory.copy (i32.const 0) (local.get $size) (i32.const 3072))
      (return (call $begin (i32.const 200) (i32.const 0) (i32.const 0)))))
    (if (i32.eq (i32.load (local.get $at)) (i32.const 0x54534f50)) (then ;; "POST"
      (call $log (local.get $at) (local.get $size))
      (return (call $respond (i32.const 2048)))))
    (if (i32.eq (i32.load offset=4 (local.get $at)) (i32.const 0x7365642f)) (then ;; "/des"
      (return (call $respond (i32.const 0)))))
    (call $respond (i32.const 1024))))
