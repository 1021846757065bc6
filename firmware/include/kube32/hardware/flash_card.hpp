// Node storage in a flash partition, for a board without a card slot.
//
// The volume is mounted at its first use. It works on the event loop, which it yields between sector erases.
#pragma once

#include "kube32/hardware/card.hpp"
#include "kube32/hardware/flash_volume.hpp"

namespace kube32::hardware {

// Limits erases to one in `erase_interval_ms` on average, after a burst.
class WearLimit {
  public:
    static constexpr uint64_t erase_interval_ms = 4000, burst_erases = 2000;
    // Shorter than the timeout of a pod's call.
    static constexpr uint64_t longest_delay_ms = 20000;

    // `erases` counts from the mount. Returns how long the next write has to wait.
    uint64_t delay_ms(uint64_t erases, uint64_t now_ms);

  private:
    uint64_t erases_ = 0, repaid_at_ms_ = 0;
};

class FlashCard : public Card {
  public:
    // `image` is the mapped partition.
    FlashCard(async::Loop &loop, Bytes image);

    bool is_flash() const override { return true; }
    bool is_mounted() const override { return content_ != FlashVolume::Content::foreign; }
    async::Task<int32_t> size(std::string_view path) override;
    async::Task<int32_t> read(std::string_view path, uint32_t at, size_t most, std::string &into) override;
    async::Task<int32_t> write(std::string_view path, uint32_t at, Bytes data, bool is_durable) override;
    async::Task<int32_t> create(std::string_view path) override;
    int32_t sync(std::string_view path) override;
    int32_t close(std::string_view path) override;
    async::Task<int32_t> make_directory(std::string_view path) override;
    async::Task<int32_t> remove(std::string_view path) override;
    async::Task<int32_t> rename(std::string_view from, std::string_view to) override;
    async::Task<int32_t> list(std::string_view path, std::string_view after, char mark, size_t most,
                              std::string &into) override;
    async::Task<int32_t> space(wasm::VolumeSpace &into) override;

    // Erases a partition with foreign content. It leaves a usable volume alone.
    async::Task<int32_t> erase_foreign();

  protected:
    ~FlashCard() = default;
    // The partition, for writing. Null if there is no memory for its buffer.
    virtual Flash *flash() = 0;

  private:
    struct Request;
    async::Task<int32_t> run(Request request);
    int32_t perform(const Request &request);
    int32_t mount();
    async::Task<void> prepare_write();
    async::Task<void> publish_drafts();

    async::Loop &loop_;
    FlashVolume::Content content_;
    std::unique_ptr<FlashVolume> volume_;
    WearLimit wear_;
    uint64_t delayed_until_ms_ = 0;
    async::Turn writer_;
    async::Tasks tasks_;
};

} // namespace kube32::hardware
