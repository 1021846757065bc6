// Renames in a FlashVolume. The entry under the new name is the commit point. An intent record precedes it,
// so that a mount can finish the rest: it moves the entries of a directory, and deletes the old name.
#include "flash_records.hpp"

#include "kube32/generated/abi.hpp"
#include "kube32/hardware/flash_volume.hpp"
#include "kube32/wasm/files.hpp"

namespace kube32::hardware {

namespace {

// After a rollback, firmware refuses a volume with an unknown tag, but ignores a key of this one that is no
// block's.
constexpr std::string_view rename_key = "BR";
static_assert(rename_key[0] == k32f::block_tag && rename_key.size() != k32f::block_key_bytes);

} // namespace

int32_t FlashVolume::rename(std::string_view from, std::string_view to, size_t most_moves) {
    Entry entry;
    const int32_t found = find(from, entry);
    if (found < 0 && found != abi::K32_ERR_ISDIR) {
        return found;
    }
    if (found >= 0 && size(to) == abi::K32_ERR_ISDIR) {
        return abi::K32_ERR_ISDIR;
    }
    const std::string from_key = k32f::entry_key(from);
    const std::string to_key = k32f::entry_key(to);
    int32_t error = check_new(to);
    error = error != 0 ? error : check_rename(from_key, to_key);
    if (error != 0) {
        return error;
    }
    if (log_.live_size(from_key) == 0) { // only a draft
        error = store(to_key, entry);
        drop_draft(from_key);
        return error != 0 ? error : sweep();
    }
    for (auto next = drafts_.begin(); next != drafts_.end() && error == 0;) {
        const Draft &draft = *next++;
        error = wasm::is_within(draft.key, from_key) ? publish(draft) : 0;
    }
    error = error != 0 ? error : commit(rename_key, std::string(from_key).append(1, '\0').append(to_key));
    error = error != 0 ? error : store(to_key, entry);
    const int32_t unfinished = continue_rename(most_moves);
    error = error != 0 ? error : unfinished;
    return error != 0 ? error : sweep();
}

// The target must have no content, and the log must hold the new keys beside the intent and one second entry.
int32_t FlashVolume::check_rename(std::string_view from_key, std::string_view to_key) {
    int32_t error = 0;
    uint64_t needed_bytes = log_.live_bytes() + 2 * uint64_t(k32f::largest_record);
    const auto check = [&](std::string_view key) {
        if (key != to_key && wasm::is_within(key, to_key)) {
            error = abi::K32_ERR_EXIST;
        } else if (key != from_key && wasm::is_within(key, from_key) && to_key.size() > from_key.size()) {
            const size_t growth = to_key.size() - from_key.size();
            needed_bytes += growth + sizeof(uint32_t); // with padding
            error = key.size() + growth > 1 + k32f::longest_path ? int32_t(abi::K32_ERR_NAMETOOLONG) : error;
        }
    };
    log_.each([&](const k32l::KeyIndex::Entry &record) { check(log_.key_of(record)); });
    for (const Draft &draft : drafts_) {
        check(draft.key);
    }
    return error == 0 && needed_bytes > log_.capacity() ? int32_t(abi::K32_ERR_NOSPC) : error;
}

bool FlashVolume::is_renaming() const {
    return log_.live_size(rename_key) > 0;
}

// It only deletes the intent unless both names have the same entry. So it also leaves files alone that
// were changed after a rollback.
int32_t FlashVolume::continue_rename(size_t most_moves) {
    const std::string intent = log_.read(rename_key).value_or("");
    const std::string from_key = intent.substr(0, intent.find('\0'));
    const std::string to_key = intent.substr(std::min(from_key.size() + 1, intent.size()));
    const std::optional<std::string> entry = to_key.empty() ? std::nullopt : log_.read(from_key);
    const bool is_committed = entry && entry == log_.read(to_key) && !wasm::is_within(to_key, from_key);
    int32_t error = 0;
    for (size_t moves = 0; is_committed && error == 0; moves++) {
        const std::string key = any_key_below(from_key, to_key);
        if (key.empty()) {
            const bool is_emptied = any_key_below(from_key, from_key).empty();
            error = is_emptied ? commit(from_key, std::nullopt) : 0;
            break;
        }
        if (moves == most_moves) {
            return 0;
        }
        error = commit(to_key + key.substr(from_key.size()), log_.read(key));
        error = error != 0 ? error : commit(key, std::nullopt);
    }
    return error != 0 ? error : commit(rename_key, std::nullopt);
}

// The key of an entry below `from_key` whose name below `to_key` is free or has the same entry, or "".
std::string FlashVolume::any_key_below(std::string_view from_key, std::string_view to_key) const {
    std::string found;
    log_.each([&](const k32l::KeyIndex::Entry &record) {
        std::string key = found.empty() ? log_.key_of(record) : std::string();
        if (key != from_key && wasm::is_within(key, from_key)) {
            const std::optional<std::string> present =
                log_.read(std::string(to_key).append(key, from_key.size()));
            if (!present || present == log_.read(key)) {
                found = std::move(key);
            }
        }
    });
    return found;
}

} // namespace kube32::hardware
