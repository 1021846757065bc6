;; The scenarios' request pod. It fits in 4 KiB and has state in every place that migrates.
;; The first letter of a GET's path is a command. Every response is bytes 0 to 43: see State in pods.py.
(module
  (import "env" "k32_resp_begin" (func $begin (param i32 i32 i32)))
  (import "env" "k32_resp_write" (func $write (param i32 i32) (result i32)))
  (import "env" "k32_log" (func $log (param i32 i32)))
  (import "env" "k32_time_ms" (func $time (result i64)))
  (import "env" "esp32_delay_ms" (func $delay (param i32)))
  (import "env" "k32_fs_open" (func $open (param i32 i32 i32) (result i32)))
  (import "env" "k32_fs_close" (func $close (param i32) (result i32)))
  (import "env" "kube32_channel_open" (func $channel (param i32 i32) (result i32)))
  (import "env" "kube32_channel_send" (func $send (param i32 i32 i32) (result i32)))
  (memory 1 1)
  (table 1 funcref)
  (elem declare func $increment)
  (global $count (mut i32) (i32.const 0))
  (global $file (mut i32) (i32.const 0))
  (global $refuses_restore (mut i32) (i32.const 0))
  (data (i32.const 64) "started")
  (data (i32.const 80) "request")
  (data (i32.const 96) "/data/file")

  (func $increment (param $at i32)
    (i32.store (local.get $at) (i32.add (i32.load (local.get $at)) (i32.const 1))))
  (func $is (param $letter i32) (result i32)
    (i32.eq (i32.load8_u (i32.const 1029)) (local.get $letter)))

  (func (export "k32_alloc") (param $size i32) (result i32)
    (select (i32.const 1024) (i32.const 0) (i32.le_u (local.get $size) (i32.const 3072))))
  (func (export "k32_init") (result i32)
    (call $increment (i32.const 12))
    (i32.store (i32.const 24) (call $channel (i32.const 64) (i32.const 0)))
    (call $log (i32.const 64) (i32.const 7))
    (i32.const 0))
  (func (export "k32_restored") (result i32)
    (call $increment (i32.const 16))
    (if (i32.load (i32.const 48)) (then (call $delay (i32.const 600000))))
    (global.get $refuses_restore))
  (func (export "k32_event") (param i32 i32 i32 i32) (result i32)
    (call $increment (i32.const 20))
    (i32.const 0))
  (func (export "k32_tick") (param i32) (result i32)
    (call $increment (i32.const 32))
    (i32.const 0))

  (func (export "k32_handle") (param i32 i32) (result i32)
    (if (call $is (i32.const 0x63)) (then  ;; count
      (call $increment (i32.const 0))
      (global.set $count (i32.add (global.get $count) (i32.const 1)))
      (table.set (i32.const 0) (ref.func $increment))
      (i32.store (i32.const 28) (call $send (i32.load (i32.const 24)) (i32.const 0) (i32.const 4)))))
    (if (call $is (i32.const 0x6f)) (then  ;; open
      (global.set $file (call $open (i32.const 96) (i32.const 10) (i32.const 0x41)))))
    (if (call $is (i32.const 0x72)) (then  ;; release
      (drop (call $close (global.get $file)))))
    (if (call $is (i32.const 0x6c)) (then  ;; log
      (call $log (i32.const 80) (i32.const 7))))
    (if (call $is (i32.const 0x77)) (then  ;; wait
      (call $delay (i32.const 2000))))
    (if (call $is (i32.const 0x62)) (then  ;; block
      (call $log (i32.const 80) (i32.const 7))
      (call $delay (i32.const 600000))))
    (if (call $is (i32.const 0x66)) (then  ;; fail-restores
      (global.set $refuses_restore (i32.const 1))))
    (if (call $is (i32.const 0x68)) (then  ;; hang-restores
      (i32.store (i32.const 48) (i32.const 1))))
    (if (call $is (i32.const 0x74)) (then unreachable))  ;; trap
    (i32.store (i32.const 4) (global.get $count))
    (i32.store (i32.const 8) (i32.eqz (ref.is_null (table.get (i32.const 0)))))
    (i64.store (i32.const 36) (call $time))
    (call $begin (i32.const 200) (i32.const 0) (i32.const 0))
    (drop (call $write (i32.const 0) (i32.const 44)))
    (i32.const 200)))
