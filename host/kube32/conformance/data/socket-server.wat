;; A web server on the socket functions, at port 80. It serves one request at a time, by its method:
;;   GET        sends the request back, or traps for /trap
;;   POST       sends the request's body as the raw response, and closes
;;   PUT        the same, but closes only after the end of the stream
;;   PATCH      sends the body 400 times
;;   DELETE     logs "accepted", and "queued" when another request waits. Once that one is gone, it acts as for GET.
;; Memory: 0 texts, 64 the request.
(module
  (import "env" "k32_net_accept" (func $accept (param i32 i32 i32 i32 i32) (result i32)))
  (import "env" "k32_net_status" (func $status (param i32 i32) (result i32)))
  (import "env" "k32_net_recv" (func $recv (param i32 i32 i32) (result i32)))
  (import "env" "k32_net_send" (func $send (param i32 i32 i32) (result i32)))
  (import "env" "k32_net_close" (func $close (param i32) (result i32)))
  (import "env" "k32_log" (func $log (param i32 i32)))
  (memory 1 1)
  (data (i32.const 0) "acceptedqueued")
  (global $is_open (mut i32) (i32.const 0))
  (global $start (mut i32) (i32.const 0))
  (global $at (mut i32) (i32.const 0))
  (global $end (mut i32) (i32.const 0))
  (global $repeats (mut i32) (i32.const 0))
  ;; Of a DELETE: 2 before another request waits, 1 while it does.
  (global $hold (mut i32) (i32.const 0))

  (func $method_starts (param $letters i32) (result i32)
    (i32.eq (i32.load16_u (i32.const 64)) (local.get $letters)))

  (func $read (local $count i32)
    (global.set $end (i32.const 64))
    (loop $more
      (local.set $count (call $recv (i32.const 1) (global.get $end) (i32.const 100)))
      (if (i32.gt_s (local.get $count) (i32.const 0)) (then
        (global.set $end (i32.add (global.get $end) (local.get $count)))
        (br $more))))
    (global.set $start (i32.const 64))
    (if (i32.eq (i32.load8_u (i32.const 64)) (i32.const 0x50)) (then ;; "P"
      (loop $head
        (global.set $start (i32.add (global.get $start) (i32.const 1)))
        (br_if $head (i32.ne (i32.load (i32.sub (global.get $start) (i32.const 4))) (i32.const 0x0a0d0a0d))))))
    (global.set $at (global.get $start))
    (global.set $repeats (select (i32.const 400) (i32.const 1) (call $method_starts (i32.const 0x4150)))) ;; "PA"
    (if (i32.eq (i32.load (i32.const 69)) (i32.const 0x70617274)) (then unreachable)) ;; "trap"
    (if (call $method_starts (i32.const 0x4544)) (then ;; "DE"
      (global.set $hold (i32.const 2))
      (call $log (i32.const 0) (i32.const 8)))))

  (func $is_holding (result i32)
    (if (call $status (i32.const 0) (i32.const 80))
      (then (if (i32.eq (global.get $hold) (i32.const 2)) (then
        (global.set $hold (i32.const 1))
        (call $log (i32.const 8) (i32.const 6)))))
      (else (global.set $hold (i32.and (global.get $hold) (i32.const 2)))))
    (global.get $hold))

  ;; Returns 1 if the socket is full.
  (func $write (result i32) (local $count i32)
    (loop $more
      (if (global.get $repeats) (then
        (local.set $count (call $send (i32.const 1) (global.get $at) (i32.sub (global.get $end) (global.get $at))))
        (if (i32.lt_s (local.get $count) (i32.const 0)) (then (return (i32.eq (local.get $count) (i32.const -11)))))
        (global.set $at (i32.add (global.get $at) (local.get $count)))
        (if (i32.eq (global.get $at) (global.get $end)) (then
          (global.set $at (global.get $start))
          (global.set $repeats (i32.sub (global.get $repeats) (i32.const 1)))))
        (br $more))))
    (i32.const 0))

  (func (export "k32_tick") (param i32) (result i32)
    (loop $next
      (if (i32.eqz (global.get $is_open)) (then
        (if (call $accept (i32.const 1) (i32.const 80) (i32.const 0) (i32.const 0) (i32.const 0))
          (then (return (i32.const 0))))
        (global.set $is_open (i32.const 1))
        (call $read)))
      (if (call $is_holding) (then (return (i32.const 1))))
      (if (call $write) (then (return (i32.const 0))))
      (if (call $method_starts (i32.const 0x5550)) (then ;; "PU"
        (if (i32.eq (call $recv (i32.const 1) (i32.const 32) (i32.const 1)) (i32.const -11))
          (then (return (i32.const 0))))))
      (drop (call $close (i32.const 1)))
      (global.set $is_open (i32.const 0))
      (br $next))
    unreachable))
