# The kernel of the annotation kube32.io/interp-mops: the same bytes on every implementation. It is a pod; one call of
# `export` runs its loop `iterations` times, `instructions` WebAssembly instructions each (those between loop and br_if, both
# ends counted but `loop` itself, which does nothing). Calls are repeated until the limit interp_mops_ms has passed; the figure
# is calls * iterations * instructions / microseconds, in million instructions per second.
export: k32_tick
iterations: 4000
instructions: 33
# `module` is this text, assembled; a test compares them.
wat: |
  (module
    (memory 1 1)
    (func (export "k32_tick") (param i32) (result i32) (local $left i32) (local $x i32) (local $at i32)
      (local.set $left (i32.const 4000))
      (local.set $x (i32.or (i32.load (i32.const 0)) (i32.const 1)))
      (loop $again
        (local.set $x (i32.xor (local.get $x) (i32.shl (local.get $x) (i32.const 13))))
        (local.set $x (i32.xor (local.get $x) (i32.shr_u (local.get $x) (i32.const 17))))
        (local.set $x (i32.xor (local.get $x) (i32.shl (local.get $x) (i32.const 5))))
        (local.set $at (i32.and (local.get $x) (i32.const 0x3ffc)))
        (i32.store (local.get $at) (i32.add (i32.load (local.get $at)) (local.get $x)))
        (br_if $again (local.tee $left (i32.sub (local.get $left) (i32.const 1)))))
      (i32.store (i32.const 0) (local.get $x))
      (i32.const 0)))
module: AGFzbQEAAAABBgFgAX8BfwMCAQAFBAEBAQEHDAEIazMyX3RpY2sAAApeAVwBA39BoB8hAUEAKAIAQQFyIQIDQCACIAJBDXRzIQIgAiACQRF2cyECIAIgAkEFdHMhAiACQfz/AHEhAyADIAMoAgAgAmo2AgAgAUEBayIBDQALQQAgAjYCAEEACwAjBG5hbWUCEAEAAwEEbGVmdAIBeAMCYXQDCgEAAQAFYWdhaW4=

# By this a node with an interpreter of its own finds out, before it joins, that its compiler has not broken it: one call gives
# `result` wherever WebAssembly's numbers are right.
check:
  export: check
  result: 7617440624690697709
  wat: |
    (module
      (memory 1 1)
      (global $all (mut i64) (i64.const 0))
      (func $mixed (param $wide i64) (param $narrow i32) (param $long f64) (param $short f32) (result i64)
        (global.set $all (i64.add (global.get $all) (i64.extend_i32_s (local.get $narrow))))
        (i64.xor
          (i64.xor (local.get $wide) (i64.trunc_sat_f64_s (f64.mul (local.get $long) (f64.const 0.7071))))
          (i64.extend_i32_u (i32.reinterpret_f32 (f32.add (local.get $short) (f32.const 0.1))))))
      (func (export "check") (result i64) (local $left i32) (local $x i64) (local $at i32)
        (local.set $left (i32.const 500))
        (loop $again
          (local.set $x (i64.add (i64.mul (local.get $x) (i64.const 6364136223846793005)) (i64.const 1442695040888963407)))
          (local.set $x (i64.xor (local.get $x) (i64.rotl (local.get $x) (i64.shr_u (local.get $x) (i64.const 58)))))
          (local.set $x (i64.add (local.get $x)
            (i64.div_s (local.get $x) (i64.or (i64.shr_s (local.get $x) (i64.const 40)) (i64.const 3)))))
          (local.set $x (i64.sub (local.get $x) (i64.rem_u (local.get $x) (i64.const 1000003))))
          (local.set $x (i64.add (local.get $x)
            (i64.add (i64.clz (local.get $x)) (i64.add (i64.ctz (local.get $x)) (i64.popcnt (local.get $x))))))
          (local.set $at (i32.and (i32.wrap_i64 (local.get $x)) (i32.const 0xff8)))
          (i64.store (local.get $at) (local.get $x))
          (local.set $x (i64.add (i64.load32_s offset=4 (local.get $at))
            (i64.add (i64.load8_s offset=3 (local.get $at)) (i64.mul (i64.load16_u (local.get $at)) (local.get $x)))))
          (local.set $x (call $mixed (local.get $x) (i32.wrap_i64 (local.get $x))
            (f64.convert_i64_s (local.get $x)) (f32.convert_i64_u (local.get $x))))
          (br_if $again (local.tee $left (i32.sub (local.get $left) (i32.const 1)))))
        (i64.xor (local.get $x) (global.get $all))))
  module: AGFzbQEAAAABDQJgBH5/fH0BfmAAAX4DAwIAAQUEAQEBAQYGAX4BQgALBwkBBWNoZWNrAAEK0QECJgAjACABrHwkACAAIAJEGw3gLZCg5j+i/AaFIANDzczMPZK8rYULpwEDAX8BfgF/QfQDIQADQCABQq3+1eTUhf2o2AB+Qs+Cnrvv796CFHwhASABIAEgAUI6iImFIQEgASABIAFCKIdCA4R/fCEBIAEgAULDhD2CfSEBIAEgAXkgAXogAXt8fHwhASABp0H4H3EhAiACIAE3AwAgAjQCBCACMAADIAIzAQAgAX58fCEBIAEgAacgAbkgAbUQACEBIABBAWsiAA0ACyABIwCFCwBSBG5hbWUBCAEABW1peGVkAi0CAAQABHdpZGUBBm5hcnJvdwIEbG9uZwMFc2hvcnQBAwAEbGVmdAEBeAICYXQDCgEBAQAFYWdhaW4HBgEAA2FsbA==

# A board runs this as native code before any pod: indirect calls, a branch table, unaligned accesses, a host function that
# returns its argument's complement, and a loop that reaches a poll. Its export is named like that of `check`.
calls:
  result: 1128707915
  wat: |
    (module
      (import "env" "invert" (func $invert (param i32) (result i32)))
      (memory 1 1)
      (table 3 funcref)
      (elem (i32.const 0) $invert $spread $choose)
      (func $spread (param $x i32) (result i32) (local $at i32)
        (local.set $at (i32.and (local.get $x) (i32.const 255)))
        (i32.store offset=1 (local.get $at) (i32.mul (local.get $x) (i32.const 1664525)))
        (memory.copy (i32.const 3) (local.get $at) (i32.and (local.get $x) (i32.const 31)))
        (i32.add (i32.load offset=2 (local.get $at)) (i32.load16_s (i32.const 5))))
      (func $choose (param $x i32) (result i32)
        (block $third (block $second (block $first
          (br_table $first $second $third (i32.and (i32.shr_u (local.get $x) (i32.const 8)) (i32.const 3))))
          (return (call $invert (i32.rotl (local.get $x) (i32.const 7)))))
          (return (i32.rem_u (local.get $x) (i32.const 1000003))))
        (i32.reinterpret_f32 (f32.mul (f32.convert_i32_s (local.get $x)) (f32.const 0.3))))
      (func (export "check") (result i64) (local $left i32) (local $x i32)
        (local.set $left (i32.const 96))
        (loop $again
          (local.set $x (i32.add (i32.mul (local.get $x) (i32.const 69069))
            (call_indirect (param i32) (result i32) (local.get $x) (i32.rem_u (local.get $left) (i32.const 3)))))
          (br_if $again (local.tee $left (i32.sub (local.get $left) (i32.const 1)))))
        (local.set $left (i32.const 17000))
        (loop $until_poll
          (local.set $x (i32.add (local.get $x) (local.get $left)))
          (br_if $until_poll (local.tee $left (i32.sub (local.get $left) (i32.const 1)))))
        (i64.extend_i32_u (local.get $x))))
  module: AGFzbQEAAAABCgJgAX8Bf2AAAX4CDgEDZW52BmludmVydAAAAwQDAAABBAQBcAADBQQBAQEBBwkBBWNoZWNrAAMJCQEAQQALAwABAgqsAQMxAQF/IABB/wFxIQEgASAAQY3M5QBsNgIBQQMgASAAQR9x/AoAACABKAICQQUuAQBqCzIAAkACQAJAIABBCHZBA3EOAgABAgsgAEEHdxAADwsgAEHDhD1wDwsgALJDmpmZPpS8C0UBAn9B4AAhAANAIAFBzZsEbCABIABBA3ARAABqIQEgAEEBayIADQALQeiEASEAA0AgASAAaiEBIABBAWsiAA0ACyABrQsAbARuYW1lARkDAAZpbnZlcnQBBnNwcmVhZAIGY2hvb3NlAhoDAQIAAXgBAmF0AgEAAXgDAgAEbGVmdAEBeAMuAgIDAAV0aGlyZAEGc2Vjb25kAgVmaXJzdAMCAAVhZ2FpbgEKdW50aWxfcG9sbA==
