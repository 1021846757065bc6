// The control plane's flash: objects and files in one log, and the content of larger files beside it.
#pragma once

#include "kube32/kubelet/kubelet.hpp"
#include "kube32/storage/store.hpp"

namespace kube32::node {

class ControlPlaneStorage final : Clock {
  public:
    // Both partitions outlive the result. If the journal cannot be read, neither is written.
    static Result<std::unique_ptr<ControlPlaneStorage>> open(Flash &journal, Flash &modules);

    Journal &journal() { return journal_; }
    Store &store() { return store_; }
    FlashFiles &files() { return files_; }
    // The answer to K32_CMD:STORE. Counters start at boot.
    kubelet::Facts facts() const;

  private:
    ControlPlaneStorage(FlashLog log, Flash &modules);
    uint64_t now_ms() override;

    const uint64_t opened_ms_;
    Journal journal_;
    Store store_; // takes the recovered records before any file is written
    FlashFiles files_;
};

} // namespace kube32::node
