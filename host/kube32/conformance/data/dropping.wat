;; A request pod that drops its passive segments, which a snapshot cannot record.
(module
  (memory 1 1)
  (table 1 funcref)
  (data $bytes "passive")
  (elem $functions func $tick)
  (func (export "k32_init") (result i32) (data.drop $bytes) (elem.drop $functions) (i32.const 0))
  (func $tick (export "k32_tick") (param i32) (result i32) (i32.const 0)))
