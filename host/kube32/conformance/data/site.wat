;; A request pod that responds with the static asset index.html of its image.
(module
  (import "env" "k32_resp_asset" (func $asset (param i32 i32 i32) (result i32)))
  (memory 1 1)
  (data (i32.const 0) "index.html")
  (func (export "k32_alloc") (param i32) (result i32) (i32.const 16))
  (func (export "k32_handle") (param i32 i32)
    (drop (call $asset (i32.const 0) (i32.const 10) (i32.const 0)))))
