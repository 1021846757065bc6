// The partition `storage` as the node's storage.
#pragma once

#include "kube32/async/loop.hpp"
#include "kube32/hardware/fwd.hpp"

namespace kube32::board {

// nullptr if the partition table, which an OTA update cannot change, has no suitable partition.
hardware::Card *open_flash_storage(async::Loop &loop);

} // namespace kube32::board
