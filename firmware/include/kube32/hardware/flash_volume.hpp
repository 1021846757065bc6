// Files and directories in a FlashLog (docs/internals/formats.md#k32f).
//
// Changes to a file collect in a draft, which readers see at once. One record publishes the draft, so a power
// cut leaves the file as it was before the draft or after it. Negative results are errors of the pod ABI.
#pragma once

#include "kube32/storage/flash_log.hpp"

#include <list>
#include <memory>

namespace kube32::hardware {

class FlashVolume {
  public:
    enum class Content : uint8_t { blank, log, foreign };
    static constexpr uint32_t at_end = UINT32_MAX;

    // Neither writes nor allocates.
    static Content probe(Bytes image);
    // Recovers the volume, or starts one on blank flash. An Error of kind refused means foreign content.
    static Result<std::unique_ptr<FlashVolume>> mount(Flash &flash);
    explicit FlashVolume(FlashLog &&log) : log_(std::move(log)) {}

    // These behave as the methods of Card.
    int32_t size(std::string_view path) const;
    int32_t read(std::string_view path, uint32_t at, size_t most, std::string &into) const;
    // K32_ERR_AGAIN after it has filled only a part of a gap.
    int32_t write(std::string_view path, uint32_t at, Bytes data);
    int32_t create(std::string_view path);
    int32_t sync(std::string_view path);
    int32_t close(std::string_view path);
    int32_t make_directory(std::string_view path);
    int32_t remove(std::string_view path);
    // It moves at most `most_moves` entries of a directory. While `is_renaming`, call only `continue_rename`.
    int32_t rename(std::string_view from, std::string_view to, size_t most_moves = SIZE_MAX);
    bool is_renaming() const;
    int32_t continue_rename(size_t most_moves = SIZE_MAX);
    int32_t list(std::string_view path, std::string_view after, char mark, size_t most,
                 std::string &into) const;
    uint32_t free_bytes() const;

    // Adds `step` to the age of every draft, and publishes those that have reached `limit`.
    void age_drafts(uint32_t step, uint32_t limit);
    FlashLog &log() { return log_; }

  private:
    struct Entry {
        uint32_t id = 0; // of its blocks; 0 for a directory
        uint32_t size = 0;
        std::string tail; // the bytes after its last full block
    };
    struct Draft {
        std::string key;
        Entry entry;
        uint32_t replaced_blocks = 0; // of the stored version, if the file was truncated
        uint32_t age = 0;
        bool is_rewrite = false; // it replaces a stored version that is not empty
        bool has_failed = false; // the last write of that rewrite found no space
    };

    bool load(std::string_view key, Entry &into) const;
    int32_t find(std::string_view path, Entry &into) const;
    int32_t copy(const Entry &entry, uint32_t at, uint32_t end, std::string &into) const;
    Draft *find_draft(std::string_view key);
    int32_t publish(const Draft &draft);
    int32_t write_draft(std::string_view path, uint32_t at, Bytes data);
    int32_t check_rename(std::string_view from_key, std::string_view to_key);
    std::string any_key_below(std::string_view from_key, std::string_view to_key) const;
    Draft &draft_of(std::string_view path);
    void drop_draft(std::string_view key);
    int32_t check_new(std::string_view path);
    int32_t reserve(std::string_view path, uint32_t blocks);
    int32_t store_blocks(uint32_t id, uint32_t first, std::string_view content);
    int32_t store(std::string_view key, const Entry &entry);
    int32_t commit(std::string_view key, std::optional<std::string_view> value);
    std::vector<uint64_t> unused_blocks();
    int32_t sweep();

    FlashLog log_;
    std::list<Draft> drafts_;
    uint32_t last_id_ = 0;
};

} // namespace kube32::hardware
