// Keeps a power cut in a rename from leaving two names on the same clusters of a microSD card.
//
// FatFs writes the new directory entry, and then deletes the old one. If both remain, removing either frees
// the data of the other. So a record on the card says where the old entry of the last rename is, and a mount
// deletes that entry if it still has a copy (docs/internals/formats.md#renames-on-a-card).
#pragma once

#include <ff.h>
#include <sdmmc_cmd.h>

namespace kube32::board::card_renames {

// The card is the only FAT volume. Paths begin with this.
inline constexpr char root[] = "/sd";

// Call it before each rename, whose target must not exist in any spelling. The rename is not protected if the
// record cannot be written.
void record(const FATFS &volume, const char *from, const char *to);
// Call it after a mount. True if it has changed the card behind FatFs, which must then mount it again.
bool repair(const FATFS &volume, sdmmc_card_t *card);

} // namespace kube32::board::card_renames
