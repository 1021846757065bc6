// What a container leaves on disk when its node stops, and finds there in the node's next life.
#include "container.hpp"

#include "exits.hpp"
#include "pod.hpp"
#include "saving_space.hpp"
#include "settings.hpp"
#include "words.hpp"

#include "kube32/base/memory.hpp"
#include "kube32/base/node_log.hpp"
#include "kube32/formats/k32s_writer.hpp"
#include "kube32/generated/messages.hpp"
#include "kube32/generated/messages_fit.hpp"
#include "kube32/generated/messages_hardware.hpp"
#include "kube32/generated/names.hpp"
#include "kube32/platform/files.hpp"
#include "kube32/platform/system.hpp"

#include <algorithm>

namespace kube32::kubelet {

namespace {

constexpr uint32_t room_look_ms = 500;

} // namespace

// --- a node that stops

async::Task<std::string> Container::keep() {
    const std::string why = co_await save();
    report_ended_call();
    if (!why.empty()) {
        if (const Error error = platform::keep_file(reason_file(), as_bytes(why))) {
            node_log::print(error.text()); // the next life says less then
        }
    }
    co_return why;
}

async::Task<std::string> Container::save() {
    if (!run_ || run_->has_ended() || is_kept_) {
        co_return std::string(); // nothing to keep, or it lies there already
    }
    if (!run_->has_begun()) {
        co_return std::string(); // its state is safe where it comes from
    }
    if (!run_->entry_point().empty()) {
        co_return words(text::blockers::entry_point, run_->entry_point());
    }
    const std::shared_ptr<Run> run = run_;
    if (pod_.claim() != nullptr) { // without k32_init it would find unconfigured pins and an empty screen
        if (run->announce_stop()) {
            co_await run->freeze(Run::move, limits::pod_freeze_timeout_ms, Run::Urgency::forced);
        }
        co_return words(text::hardware::not_saved);
    }
    if (is_listed(pod_, node_.restarted_pods)) {
        co_return words(text::fit::restarted);
    }
    const bool is_frozen =
        co_await run->freeze(Run::move, limits::pod_freeze_timeout_ms, Run::Urgency::last_chance);
    if (!is_frozen) {
        co_return run->why_not_frozen(limits::pod_freeze_timeout_ms);
    }
    bool is_only_too_large = false;
    const std::vector<std::string> blockers = pack(is_only_too_large);
    if (!blockers.empty()) {
        co_return blockers.front();
    }
    const memory::Pin pin(run->instance().linear_memory());
    const wasm::StateSource source = run_->capture();
    const SnapshotWriter writer(source);
    class Sink final : public ByteSink {
      public:
        explicit Sink(platform::NewFile &into) : into_(into) {}
        bool write(Bytes piece) override {
            error = into_.write(piece);
            return !error;
        }
        Error error;

      private:
        platform::NewFile &into_;
    };
    const auto write = [&]() -> Error {
        platform::NewFile file(kept_file() + ".part");
        Sink sink(file);
        return writer.write(sink) ? file.keep(kept_file()) : std::move(sink.error);
    };
    Error error = write();
    if (error && node_.modules.make_room()) {
        error = write();
    }
    while (error.kind() == ErrorKind::full && platform::others_make_room() &&
           (node_.room_until_ms == 0 || node_.loop.now_ms() < node_.room_until_ms)) {
        if (node_.room_until_ms == 0) {
            node_.room_until_ms = node_.loop.now_ms() + limits::save_room_ms;
            const std::string pod = pod_.space() + "/" + pod_.name();
            node_log::print(words(text::statuses::disk_full, pod, unsigned(limits::save_room_ms / 1000)));
        }
        co_await node_.loop.sleep(room_look_ms);
        error = write();
    }
    co_return std::string(error.text());
}

bool Container::has_snapshot() const {
    return platform::exists(kept_file());
}

std::string Container::kept_file() const {
    return pod_.folder() + "/" + name() + ".k32s";
}

// It holds how many runs were before the last one. The node may end before a start is written.
std::string Container::mark_file() const {
    return pod_.folder() + "/" + name() + ".run";
}

// Why there is no kept state.
std::string Container::reason_file() const {
    return pod_.folder() + "/" + name() + ".txt";
}

// The ConfigMap and Secret values of a pod that starts from its stored spec, as a CONFIG section.
std::string Container::config_file() const {
    return pod_.folder() + "/" + name() + ".config";
}

// Without the file, a container that needs such values waits for the control plane.
void Container::store_config() {
    if (!pod_.starts_from_spec() || pod_.is_stopping()) {
        return;
    }
    const size_t bytes = config_bytes(config_);
    is_config_unstored_ = bytes <= limits::k32s_config_bytes && !memory::has_room(memory::Work::keeps, bytes);
    if (is_config_unstored_ || bytes > limits::k32s_config_bytes) {
        platform::remove_file(config_file()); // its values may be out of date
        return;
    }
    const std::string section = config_section(config_);
    if (platform::exists(config_file()) && as_text(platform::KeptFile(config_file()).content()) == section) {
        return;
    }
    if (const Error error = platform::keep_file(config_file(), as_bytes(section))) {
        node_log::print(error.text());
        platform::remove_file(config_file());
    }
}

void Container::load_config() {
    if (platform::exists(config_file())) {
        const platform::KeptFile file(config_file());
        has_config_ = !read_config(as_text(file.content()), config_);
    }
}

void Container::take_former_life() {
    JsonView before;
    const std::string_view list = record_.is_init ? "initContainerStatuses" : "containerStatuses";
    for (const JsonView entry : (*pod_.pod())["status"][list]) {
        before = entry["name"].is(name()) ? entry : before;
    }
    const auto mark = platform::exists(mark_file()) ? platform::read_file(mark_file())
                                                    : Result<std::vector<uint8_t>>(Error(ErrorKind::io, ""));
    is_kept_ = !record_.is_init && platform::exists(kept_file());
    const bool has_begun = before["containerID"] || mark;
    if (!has_begun && !is_kept_) {
        return;
    }
    const uint64_t marked = mark ? std::strtoull(std::string(as_text(*mark)).c_str(), nullptr, 10) : 0;
    record_.restarts = uint32_t(std::max(uint64_t(before["restartCount"].number()), marked));
    record_.container_id = before["containerID"].text();
    record_.image_id = before["imageID"].text();
    record_.last_terminated = before["lastState"]["terminated"].json();
    has_served_ = has_begun;
    const JsonView ended = before["state"]["terminated"];
    if (is_kept_) {
        record_.started_at = before["state"]["running"]["startedAt"].text();
        record_.is_frozen = record_.is_running();
        return;
    }
    has_run_ = true;
    is_lost_ = !record_.is_init;
    if (ended) {
        record_.end(ended.json(), int32_t(ended["exitCode"].number()));
        return;
    }
    record_.started_at = before["state"]["running"]["startedAt"].text(now_text());
    const Exit exit = lost();
    record_.end(terminated(exit, record_), exit.code);
    if (!before["state"]["waiting"] && !record_.is_init) {
        const auto why = platform::exists(reason_file())
                             ? platform::read_file(reason_file())
                             : Result<std::vector<uint8_t>>(Error(ErrorKind::io, ""));
        loss_ = why ? words(text::statuses::not_kept, node_.facts.name, as_text(*why))
                    : words(text::statuses::not_saved, node_.facts.name);
    }
    platform::remove_file(reason_file());
}

} // namespace kube32::kubelet
