;; integer ALU loop. run(n): n iterations of an i32 mix.
;; Exactly counted: the loop body is 35 instructions per iteration,
;; all of them i32, no memory, no calls: the "Mops" figure.
(module
  (memory (export "memory") 1 1)
  (func (export "run") (param $n i32) (result i32)
    (local $a i32) (local $b i32) (local $c i32)
    (local.set $a (i32.const 0x12345678))
    (local.set $b (i32.const 0x9e3779b9))
    (if (i32.eqz (local.get $n)) (then (return (i32.const 0))))
    (loop $top
      ;; a ^= a << 13 ; a ^= a >>> 17 ; a ^= a << 5      (xorshift32)
      (local.set $a (i32.xor (local.get $a) (i32.shl   (local.get $a) (i32.const 13))))
      (local.set $a (i32.xor (local.get $a) (i32.shr_u (local.get $a) (i32.const 17))))
      (local.set $a (i32.xor (local.get $a) (i32.shl   (local.get $a) (i32.const 5))))
      ;; b = b * 1664525 + a
      (local.set $b (i32.add (i32.mul (local.get $b) (i32.const 1664525)) (local.get $a)))
      ;; c = rotl(c + b, 7)
      (local.set $c (i32.rotl (i32.add (local.get $c) (local.get $b)) (i32.const 7)))
      ;; n--
      (br_if $top (local.tee $n (i32.sub (local.get $n) (i32.const 1)))))
    (i32.add (i32.add (local.get $a) (local.get $b)) (local.get $c))))
