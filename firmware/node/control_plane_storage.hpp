// The control plane's flash: objects and files in one log, and the content of larger files beside it.
#pragma once

#include "kube32/kubelet/kubelet.hpp"
#include "kube32/storage/store.hpp"

namespace kube32::node {

class Machine;

class ControlPlaneStorage final : Clock {
  public:
    // Both partitions outlive the result. If the journal cannot be read, neither is written.
    // With a `card`, the objects may be kept there (card_journal.hpp), which lowers `psram_bytes`.
    static async::Task<Result<std::unique_ptr<ControlPlaneStorage>>>
    open(async::Loop &loop, Flash &journal, Flash &modules, hardware::Card *card, size_t &psram_bytes,
         Machine &machine);

    Journal &journal() { return journal_; }
    Store &store() { return store_; }
    FlashFiles &files() { return files_; }
    // The answer to K32_CMD:STORE. Counters start at boot.
    kubelet::Facts facts() const;

  private:
    ControlPlaneStorage(FlashLog log, Flash &modules, std::unique_ptr<Flash> card,
                        std::unique_ptr<FlashLog> files_log);
    uint64_t now_ms() override;

    const uint64_t opened_ms_;
    // Only while the objects are on a card.
    const std::unique_ptr<Flash> card_;
    const std::unique_ptr<FlashLog> files_log_;
    Journal journal_;
    Store store_; // takes the recovered records before any file is written
    FlashFiles files_;
};

} // namespace kube32::node
