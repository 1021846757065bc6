// The control plane's 4 MiB journal in kube32/store/journal.img on the microSD card.
//
// Keys, modules and other files stay in the internal flash. A record there names the card's journal, so a
// control plane whose card is missing refuses to start instead of serving an empty cluster.
#pragma once

#include "machine.hpp"

#include "kube32/async/loop.hpp"
#include "kube32/hardware/fwd.hpp"
#include "kube32/storage/flash.hpp"

#include <memory>

namespace kube32::node {

inline constexpr size_t card_journal_bytes = 4 << 20;
// A file in the internal flash, which exists once the objects are on the card.
inline constexpr std::string_view card_journal_mark = "/store/on-card";

// Sets `into` unless the objects stay in the internal `journal`. The first boot with a card that has the
// folder kube32/store moves them.
async::Task<Error> open_card_journal(async::Loop &loop, Flash &journal, Flash &modules,
                                     hardware::SlotCard &card, size_t psram_bytes, Machine &machine,
                                     std::unique_ptr<Flash> &into);

} // namespace kube32::node
