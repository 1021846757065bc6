# The stacks of the tasks on boards with a chip, rendered to kube32/generated/tasks.hpp. `kube32-build size BOARD` holds the
# worst path through a built program against them: from the function in which the task begins (`from`, in `file`), and for
# a task that `runs: coroutines` through any of those, except where the mangled name contains an entry of `never`.
node:
  stack_bytes: 16384
  note: in external RAM if the board has any
  from: kube32::board::{anonymous}::live
  file: board.cpp
  runs: coroutines
  never: [kube323api, kube3211controllers, 3api7Cluster, ControlPlane, serve_cluster]
control_plane:
  stack_bytes: 32768
  note: the same task with the API server, whose JSON functions recurse; in external RAM
  from: kube32::board::{anonymous}::live
  file: board.cpp
  runs: coroutines
  component: control-plane
crypto:
  stack_bytes: 8192
  note: TLS handshakes and signatures of a control plane
console:
  stack_bytes: 3328
  from: kube32::board::{anonymous}::serve
  file: console.cpp
storage:
  stack_bytes: 4096
  from: kube32::board::{anonymous}::serve
  file: storage.cpp
storage_signed:
  stack_bytes: 8192
  note: the same task when it verifies the RSA signatures of updates
  from: kube32::board::{anonymous}::serve
  file: storage.cpp
  component: signed-updates
slow:
  stack_bytes: 5632
  note: driver calls that block; they are virtual, so the check misses up to 2,300 bytes of FAT and SD code
  from: kube32::board::{anonymous}::serve_slow_calls
  file: hardware.cpp
  component: pins
