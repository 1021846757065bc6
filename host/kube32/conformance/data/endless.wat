;; An entry-point pod that never exits.
(module
  (import "env" "esp32_delay_ms" (func $delay (param i32)))
  (memory 1 1)
  (func (export "_start") (loop $again (call $delay (i32.const 1000)) (br $again))))
