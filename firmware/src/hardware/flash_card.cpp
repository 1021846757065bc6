// Runs the operations of a FlashVolume: mounts it, erases ahead of writes, and limits their rate.
#include "kube32/hardware/flash_card.hpp"

#include "kube32/base/memory.hpp"
#include "kube32/base/node_log.hpp"
#include "kube32/generated/abi.hpp"
#include "kube32/generated/limits.hpp"
#include "kube32/generated/messages_card.hpp"

namespace kube32::hardware {

namespace {

// The heap that the recovery of a full volume takes, and an operation beside its data.
constexpr size_t volume_mount_bytes = 24576, volume_operation_bytes = 2048;
// An open file is published after 10 s. While writes are delayed it gets 60 s, to finish a rewrite.
constexpr uint32_t draft_poll_ms = 1000, draft_age_limit = 60, draft_age_step = 6;
static_assert(draft_age_limit / draft_age_step * draft_poll_ms == abi::file_rewrite_ms);
// Of the entries in a renamed directory. Their records fit a sector.
constexpr size_t moves_per_turn = 4;

} // namespace

uint64_t WearLimit::delay_ms(uint64_t erases, uint64_t now_ms) {
    const uint64_t added = erases - std::exchange(erases_, erases);
    repaid_at_ms_ = std::max(repaid_at_ms_, now_ms) + added * erase_interval_ms;
    const uint64_t allowed_ms = now_ms + burst_erases * erase_interval_ms;
    const bool is_exceeded = added > 0 && repaid_at_ms_ > allowed_ms;
    return is_exceeded ? std::min(repaid_at_ms_ - allowed_ms, longest_delay_ms) : 0;
}

struct FlashCard::Request {
    // Those from `remove` on write, and those from `create` on also work on a blank partition.
    enum Kind : uint8_t { size, read, list, remove, rename, write, create, make_directory };
    Kind kind;
    std::string_view path;
    std::string_view other = {}; // the data, the new path, or the name after which a list begins
    uint32_t at = 0;
    size_t most = 0;
    std::string *into = nullptr;
    char mark = 0;
};

FlashCard::FlashCard(async::Loop &loop, Bytes image)
    : Card(loop), loop_(loop), content_(FlashVolume::probe(image)), writer_(loop), tasks_(loop) {}

int32_t FlashCard::mount() {
    if (!is_mounted()) {
        return abi::K32_ERR_IO;
    }
    if (!memory::has_free(memory::Work::keeps, volume_mount_bytes) || flash() == nullptr) {
        return abi::K32_ERR_NOMEM;
    }
    auto mounted = FlashVolume::mount(*flash());
    if (!mounted) {
        node_log::print(std::string("k32node: flash storage: ").append(mounted.error().text()));
        if (mounted.error().kind() == ErrorKind::refused) {
            content_ = FlashVolume::Content::foreign;
        }
        return abi::K32_ERR_IO;
    }
    volume_ = std::move(*mounted);
    if (const auto &faults = volume_->log().report().faults; !faults.empty()) {
        node_log::print("k32node: flash storage: " + faults.front());
    }
    volume_->remove(upload_path);
    tasks_.spawn(publish_drafts());
    return 0;
}

async::Task<void> FlashCard::publish_drafts() {
    while (true) {
        co_await loop_.sleep(loop_.until_beat(draft_poll_ms));
        volume_->age_drafts(loop_.now_ms() < delayed_until_ms_ ? 1 : draft_age_step, draft_age_limit);
    }
}

// Afterwards the write and the file's close find erased sectors. A failure shows in the write.
async::Task<void> FlashCard::prepare_write() {
    FlashLog &log = volume_->log();
    for (uint32_t step = 0; step < 4 * log.geometry().sectors; step++) {
        const Result<bool> has_worked = log.work_ahead();
        if (!has_worked || !*has_worked) {
            break;
        }
        co_await loop_.sleep(1);
    }
    if (const uint64_t delay_ms = wear_.delay_ms(log.opened(), loop_.now_ms())) {
        if (delayed_until_ms_ == 0) {
            node_log::print(std::string("k32node: ").append(text::card::flash_slowed.text));
        }
        delayed_until_ms_ = loop_.now_ms() + delay_ms;
        co_await loop_.sleep(uint32_t(delay_ms));
    }
}

async::Task<int32_t> FlashCard::run(Request request) {
    if (request.into != nullptr) {
        request.into->clear();
    }
    co_await loop_.fair_turn();
    if (volume_ == nullptr) {
        const bool finds_nothing = content_ == FlashVolume::Content::blank && request.kind < Request::create;
        if (const int32_t error = finds_nothing ? int32_t(abi::K32_ERR_NOENT) : mount()) {
            co_return error;
        }
    }
    if (request.kind < Request::remove && !volume_->is_renaming()) {
        co_return perform(request);
    }
    int32_t result = abi::K32_ERR_AGAIN;
    while (result == abi::K32_ERR_AGAIN || volume_->is_renaming()) {
        co_await loop_.turn_of_others(); // or a busy writer would always be first
        const async::Turn::Taken turn = co_await writer_.take();
        co_await prepare_write();
        if (volume_->is_renaming()) {
            if (const int32_t error = volume_->continue_rename(moves_per_turn)) {
                co_return error;
            }
        } else if (result == abi::K32_ERR_AGAIN) {
            result = perform(request);
        }
    }
    co_return result;
}

int32_t FlashCard::perform(const Request &request) {
    if (!memory::has_room(memory::Work::keeps,
                          request.most + request.other.size() + volume_operation_bytes)) {
        return abi::K32_ERR_NOMEM;
    }
    switch (request.kind) {
    case Request::size:
        return volume_->size(request.path);
    case Request::read:
        return volume_->read(request.path, request.at, request.most, *request.into);
    case Request::list:
        return volume_->list(request.path, request.other, request.mark, request.most, *request.into);
    case Request::remove:
        return volume_->remove(request.path);
    case Request::rename:
        return volume_->rename(request.path, request.other, moves_per_turn);
    case Request::write:
        return volume_->write(request.path, request.at, as_bytes(request.other));
    case Request::create:
        return volume_->create(request.path);
    default:
        return volume_->make_directory(request.path);
    }
}

async::Task<int32_t> FlashCard::size(std::string_view path) {
    return run({Request::size, path});
}

async::Task<int32_t> FlashCard::read(std::string_view path, uint32_t at, size_t most, std::string &into) {
    return run({Request::read, path, {}, at, std::min(most, piece_bytes), &into});
}

async::Task<int32_t> FlashCard::write(std::string_view path, uint32_t at, Bytes data, bool) {
    static_assert(at_end == FlashVolume::at_end);
    return run({Request::write, path, as_text(data), at});
}

async::Task<int32_t> FlashCard::create(std::string_view path) {
    return run({Request::create, path});
}

int32_t FlashCard::sync(std::string_view path) {
    return volume_ == nullptr ? 0 : volume_->sync(path);
}

int32_t FlashCard::close(std::string_view path) {
    return volume_ == nullptr ? 0 : volume_->close(path);
}

async::Task<int32_t> FlashCard::make_directory(std::string_view path) {
    return run({Request::make_directory, path});
}

async::Task<int32_t> FlashCard::remove(std::string_view path) {
    return run({Request::remove, path});
}

async::Task<int32_t> FlashCard::rename(std::string_view from, std::string_view to) {
    return run({Request::rename, from, to});
}

async::Task<int32_t> FlashCard::list(std::string_view path, std::string_view after, char mark, size_t most,
                                     std::string &into) {
    return run({Request::list, path, after, 0, most, &into, mark});
}

// A pod's directory has been made, so the volume is mounted.
async::Task<int32_t> FlashCard::space(wasm::VolumeSpace &into) {
    if (volume_ == nullptr) {
        co_return abi::K32_ERR_IO;
    }
    into = {limits::flash_storage_bytes, volume_->free_bytes()};
    co_return 0;
}

async::Task<int32_t> FlashCard::erase_foreign() {
    const async::Turn::Taken turn = co_await writer_.take();
    if (is_mounted()) {
        co_return 0;
    }
    if (flash() == nullptr) {
        co_return abi::K32_ERR_NOMEM;
    }
    for (uint32_t slot = 0; slot < flash()->geometry().sectors; slot++) {
        if (flash()->erase(slot)) {
            co_return abi::K32_ERR_IO;
        }
        co_await loop_.sleep(1);
    }
    content_ = FlashVolume::Content::blank;
    co_return 0;
}

} // namespace kube32::hardware
