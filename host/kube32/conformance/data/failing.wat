;; An entry-point pod that exits with 3.
(module
  (memory 1 1)
  (func (export "main") (result i32) (i32.const 3)))
