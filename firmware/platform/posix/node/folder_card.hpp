// A folder as the microSD card. Renaming the folder removes the card.
#pragma once

#include "kube32/hardware/card.hpp"
#include "kube32/platform/heap.hpp"

#include <unistd.h>

#include <cstdlib>
#include <vector>

namespace kube32::node {

class FolderCard final : hardware::CardSlot, hardware::SlowCalls {
  public:
    FolderCard(async::Loop &loop, std::string folder) : SlowCalls(loop), folder_(std::move(folder)) {}
    hardware::Card &card() { return card_; }

  private:
    const char *root() const override { return folder_.c_str(); }
    State mount() override { return responds() ? State::mounted : State::empty; }
    void unmount() override {}
    bool responds() override { return access(root(), F_OK) == 0; }
    bool measure(wasm::VolumeSpace &into) const override;
    bool apply_fat_names(std::string &path) const override;

    void start(hardware::SlowJob &job) override {
        {
            const heap::OffBoard of_the_c_library;
            job.work();
        }
        finished();
    }

    // KUBE32_CARD_HEAP_BYTES takes more of the heap, beyond what `insert_card` counts for the driver.
    static size_t driver_heap_bytes() {
        const char *setting = std::getenv("KUBE32_CARD_HEAP_BYTES");
        return setting != nullptr ? std::strtoul(setting, nullptr, 10) : 0;
    }

    const std::vector<char> driver_heap_ = std::vector<char>(driver_heap_bytes());
    const std::string folder_;
    hardware::SlotCard card_{loop_, *this, *this};
};

} // namespace kube32::node
