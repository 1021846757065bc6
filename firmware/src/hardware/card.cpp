// Hands the card's operations to the task for slow calls, and notices when the card is removed or inserted.
#include "card_job.hpp"

#include "kube32/base/memory.hpp"
#include "kube32/base/node_log.hpp"
#include "kube32/generated/abi.hpp"
#include "kube32/generated/messages_card.hpp"
#include "kube32/platform/files.hpp"

namespace kube32::hardware {

namespace {

// The slots have no card detect switch.
constexpr uint32_t card_probe_ms = 2000;

std::shared_ptr<CardJob> card_job(SlotCard &card, CardJob::Operation operation, std::string_view path,
                                  size_t bytes = 0) {
    auto job = std::make_shared<CardJob>(card, operation, path);
    if (bytes == 0 || memory::has_room(memory::Work::keeps, bytes)) {
        job->data.resize(bytes);
    } else {
        job->result = abi::K32_ERR_NOMEM;
    }
    return job;
}

} // namespace

SlotCard::SlotCard(async::Loop &loop, SlowCalls &slow, CardSlot &slot)
    : Card(loop), loop_(loop), slow_(slow), slot_(slot), tasks_(loop) {
    note(open_.state = slot.mount());
    tasks_.spawn(watch());
}

async::Task<void> SlotCard::watch() {
    while (true) {
        co_await loop_.sleep(card_probe_ms);
        std::erase_if(rewrites_, [this](const Rewrite &rewrite) {
            return !rewrite.has_failed && loop_.now_ms() - rewrite.begun_ms > abi::file_rewrite_ms;
        });
        co_await run(card_job(*this, &CardJob::probe, ""));
    }
}

void SlotCard::note(CardSlot::State state) {
    if (std::exchange(state_, state) != state) {
        const Text<0> &news = is_mounted()                      ? text::card::mounted
                              : state == CardSlot::State::empty ? text::card::removed
                                                                : text::card::unreadable;
        node_log::print(std::string("k32node: ").append(news.text));
    }
}

std::string SlotCard::absolute(std::string_view path) const {
    return std::string(slot_.root()).append("/").append(path);
}

async::Task<int32_t> SlotCard::run(std::shared_ptr<CardJob> job, std::string *into) {
    const std::string path = job->path; // a job may keep its own
    while (running_undos_ > 0) {
        co_await loop_.sleep(1);
    }
    for (bool runs = job->result == 0; runs; runs = job->result == abi::K32_ERR_AGAIN) {
        job->path = path;
        co_await slow_.run(job);
        note(job->state);
        knows_space_ = job->knows_space;
    }
    if (into != nullptr) {
        *into = std::move(job->data);
        into->resize(job->result < 0 ? 0 : size_t(job->result));
    }
    co_return job->result;
}

async::Task<int32_t> SlotCard::size(std::string_view path) {
    return run(card_job(*this, &CardJob::size, path));
}

async::Task<int32_t> SlotCard::read(std::string_view path, uint32_t at, size_t most, std::string &into) {
    std::string().swap(into);
    auto job = card_job(*this, &CardJob::read, path, std::min(most, piece_bytes));
    job->at = std::min<uint32_t>(at, INT32_MAX);
    return run(std::move(job), &into);
}

async::Task<int32_t> SlotCard::write(std::string_view path, uint32_t at, Bytes data, bool is_durable) {
    auto job = card_job(*this, &CardJob::write, path, data.size());
    as_text(data).copy(job->data.data(), job->data.size());
    job->at = at;
    job->is_durable = is_durable;
    const int32_t result = co_await run(std::move(job));
    if (Rewrite *rewrite = rewrite_of(path)) {
        rewrite->has_failed = result == abi::K32_ERR_NOSPC;
    }
    co_return result;
}

// The job that writes the file's present content again. Null for a missing or large file.
async::Task<std::shared_ptr<CardJob>> SlotCard::prepare_undo(std::string_view path) {
    const int32_t bytes = co_await size(path);
    const bool is_small = bytes >= 0 && uint32_t(bytes) <= abi::file_rewrite_bytes;
    if (!is_small || !memory::has_room(memory::Work::queues, size_t(bytes))) {
        co_return nullptr;
    }
    auto job = card_job(*this, &CardJob::restore, path);
    const int32_t got = co_await run(card_job(*this, &CardJob::read, path, size_t(bytes)), &job->data);
    co_return got == bytes ? std::move(job) : nullptr;
}

async::Task<int32_t> SlotCard::create(std::string_view path) {
    std::shared_ptr<CardJob> undo_job;
    if (rewrite_of(path) == nullptr) {
        undo_job = co_await prepare_undo(path);
    }
    const int32_t error = co_await run(card_job(*this, &CardJob::create, path));
    if (error == 0 && undo_job != nullptr) {
        rewrites_.push_back({std::string(path), std::move(undo_job), loop_.now_ms()});
    }
    co_return error;
}

SlotCard::Rewrite *SlotCard::rewrite_of(std::string_view path) {
    for (Rewrite &rewrite : rewrites_) {
        if (rewrite.path == path) {
            return &rewrite;
        }
    }
    return nullptr;
}

void SlotCard::end_rewrites(std::string_view top) {
    std::erase_if(rewrites_, [top](const Rewrite &rewrite) { return wasm::is_within(rewrite.path, top); });
}

int32_t SlotCard::sync(std::string_view path) {
    if (const Rewrite *rewrite = rewrite_of(path); rewrite != nullptr && !rewrite->has_failed) {
        end_rewrites(path);
    }
    return 0;
}

int32_t SlotCard::close(std::string_view path) {
    if (Rewrite *rewrite = rewrite_of(path); rewrite != nullptr && rewrite->has_failed) {
        tasks_.spawn(undo(std::move(rewrite->undo)));
    }
    end_rewrites(path);
    return 0;
}

async::Task<void> SlotCard::undo(std::shared_ptr<CardJob> job) {
    running_undos_++;
    co_await slow_.run(job);
    running_undos_--;
}

async::Task<int32_t> SlotCard::make_directory(std::string_view path) {
    return run(card_job(*this, &CardJob::make_directory, path));
}

async::Task<int32_t> SlotCard::remove(std::string_view path) {
    const int32_t error = co_await run(card_job(*this, &CardJob::remove, path));
    if (error == 0) {
        end_rewrites(path);
    }
    co_return error;
}

async::Task<int32_t> SlotCard::rename(std::string_view from, std::string_view to) {
    auto job = card_job(*this, &CardJob::rename, to);
    job->set_source(from);
    const int32_t error = co_await run(std::move(job));
    if (error == 0) {
        end_rewrites(from);
        end_rewrites(to);
    }
    co_return error;
}

async::Task<int32_t> SlotCard::list(std::string_view path, std::string_view after, char mark, size_t most,
                                    std::string &into) {
    auto job = card_job(*this, &CardJob::list, path, most);
    job->other = after;
    job->mark = mark;
    return run(std::move(job), &into);
}

async::Task<int32_t> SlotCard::space(wasm::VolumeSpace &into) {
    const auto job = card_job(*this, &CardJob::measure, "");
    const int32_t error = co_await run(job);
    into = job->space;
    co_return error;
}

} // namespace kube32::hardware
