// The board's files (kube32/platform/files.hpp, system.hpp): they lie in the partitions `journal` and
// `modules`.
#pragma once

#include "kube32/storage/flash_files.hpp"

namespace kube32::board {

struct Partitions {
    Flash *journal;
    Flash *modules;
};
Result<Partitions> open_partitions();
// In place of `open_files`, for a control plane, whose log also has the cluster's objects.
void use_files(FlashFiles &shared);

// Null before they are open.
FlashFiles *flash_files();

// Before the first file is wanted. After an Error there are no files, and none can be written; a node works
// without.
Error open_files();
// One step of what later writes would have to wait for; false: there is nothing to do.
bool work_ahead();

} // namespace kube32::board
