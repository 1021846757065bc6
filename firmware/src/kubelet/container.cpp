// The runs of a container, one after the other.
#include "container.hpp"

#include "exits.hpp"
#include "pod.hpp"
#include "settings.hpp"
#include "under_test.hpp"
#include "words.hpp"

#include "kube32/base/node_log.hpp"
#include "kube32/formats/sha256.hpp"
#include "kube32/generated/messages.hpp"
#include "kube32/generated/names.hpp"

#include <algorithm>

namespace kube32::kubelet {

namespace {

constexpr uint32_t interrupt_again_ms = 50;

} // namespace

Container::Container(Node &node, PodWorker &pod, JsonView spec, bool is_init)
    : node_(node), pod_(pod), nudged_(node.loop), over_(node.loop),
      health_(node.loop, *this, record_, node.facts.ip), run_tasks_(node.loop), tasks_(node.loop) {
    record_.container = spec["name"].text();
    record_.image = spec["image"].text();
    record_.is_init = is_init;
    take_former_life();
}

JsonView Container::spec() const {
    for (const JsonView entry : (*pod_.pod())["spec"][record_.is_init ? "initContainers" : "containers"]) {
        if (entry["name"].is(name())) {
            return entry;
        }
    }
    return {};
}

std::string Container::part() const {
    return (record_.is_init ? "spec.initContainers{" : "spec.containers{") + name() + "}";
}

// --- its life

void Container::start() {
    tasks_.spawn(memory::as_records([this] { return live(); }));
}

async::Task<bool> Container::run_init() {
    if (!record_.is_ready()) {
        start();
        co_await over_.wait();
    }
    co_return record_.is_ready();
}

void Container::skip() {
    if (record_.terminated.empty()) {
        record_.end(terminated(stopped(), record_), 0);
    }
}

async::Task<void> Container::live() {
    if (!loss_.empty()) {
        if (pod_.comes_back()) {
            co_await wait_for_rescue();
        }
        tell_lost(loss_);
    }
    while (!pod_.is_stopping()) {
        const bool is_renewed = std::exchange(is_renewing_, false);
        if (has_run_ && !is_renewed) {
            const bool again = co_await wait_before_restart();
            if (!again) {
                break;
            }
        }
        if constexpr (platform::has_virtual_time) {
            while (under_test::is_held() && !pod_.is_stopping()) {
                co_await node_.loop.sleep(under_test::look_ms);
            }
        }
        const uint64_t begun = node_.loop.now_ms();
        std::optional<Exit> exit = co_await memory::as_records([this] { return start_until_running(); });
        if (!exit) {
            async::Task<Exit> life = memory::as_records([this] { return run_->live(); });
            exit = co_await life;
            note_short_run();
        }
        if (pod_.is_stopping() && !run_) {
            break;
        }
        if (node_.loop.now_ms() - begun >= limits::pod_backoff_reset_ms) {
            back_off_ms_ = 0;
        }
        const bool is_over = exit->restore_failed;
        on_end(std::move(*exit));
        if (is_over) {
            break;
        }
    }
    over_.set();
}

// A built-in driver keeps what matters as saved state, so its memory is no loss.
void Container::tell_lost(std::string_view cause) {
    if (spec()["image"].text().starts_with(names::image_driver)) {
        return;
    }
    const bool restarts = !(*pod_.pod())["spec"]["restartPolicy"].is("Never");
    pod_.tell(part(), restarts ? events::StateLost : events::StateLostForGood, name(), cause);
}

// The run was lost with the node's last life. The control plane replaces the pod by one that goes on from its
// latest checkpoint. If it does not, the container starts afresh.
async::Task<void> Container::wait_for_rescue() {
    const std::string ended = record_.terminated;
    const int32_t code = record_.exit_code;
    record_.wait(std::string(text::reasons::run_lost.text), std::string(text::statuses::run_lost.text));
    pod_.changed();
    co_await node_.loop.sleep(uint32_t(limits::rescue_wait_ms));
    record_.end(ended, code);
}

// False if the restart policy wants no other run.
async::Task<bool> Container::wait_before_restart() {
    std::string policy = (*pod_.pod())["spec"]["restartPolicy"].text("Always");
    policy = record_.is_init && policy == "Always" ? "OnFailure" : policy;
    if (policy == "Never" || (policy == "OnFailure" && record_.exit_code == 0)) {
        // The run may have ended with the node's last life: the API does not show that yet, and the record
        // may say that the container waits for its pod's hardware or init containers.
        if (record_.terminated.empty()) {
            record_.end(std::exchange(record_.last_terminated, {}), record_.exit_code);
        }
        pod_.changed();
        co_return false;
    }
    const uint64_t wait_ms = back_off_ms_;
    back_off_ms_ =
        std::min(std::max(2 * back_off_ms_, limits::pod_backoff_initial_ms), limits::pod_backoff_max_ms);
    if (wait_ms != 0) {
        record_.wait(std::string(text::reasons::crash_loop.text),
                     words(text::statuses::crash_loop, static_cast<unsigned long long>(wait_ms / 1000),
                           name(), pod_.name(), pod_.space(), pod_.uid()));
        pod_.changed();
        pod_.tell(part(), events::BackOff, name(), pod_.name() + "_" + pod_.space() + "(" + pod_.uid() + ")");
        co_await node_.loop.sleep(uint32_t(wait_ms));
    }
    co_return !pod_.is_stopping();
}

void Container::on_end(Exit exit) {
    if (!verdict_.empty()) {
        exit = {std::string(text::reasons::error.text), int32_t(limits::pod_exit_killed), verdict_};
    }
    const bool has_left = run_ && run_->holds(Run::move); // it says its last words elsewhere
    exit = has_left ? std::move(exit) : with_last_words(std::move(exit));
    has_run_ = true;
    verdict_.clear();
    health_.stop();
    run_tasks_.close();
    if (log_) {
        log_->close();
    }
    run_.reset();
    mounted_.reset();
    record_.end(terminated(exit, record_), exit.code);
    under_test::note_exit(pod_, exit.code, exit.message, record_.is_init);
    if (exit.restore_failed) {
        record_.cause = exit.cause;
        pod_.fail();
        pod_.tell(part(), events::RestoreError, exit.message);
    }
    pod_.changed();
}

// The container's own message, if it left one, else the node's. The log gets the node's too: `kubectl logs`
// is where people look first.
Exit Container::with_last_words(Exit exit) {
    if (exit.restore_failed || !log_) {
        return exit;
    }
    const bool is_plain = exit.code == 0 || exit.cause == ErrorCause::exit_code;
    std::string said = log_->tail(limits::pod_last_log_lines, limits::pod_last_log_bytes);
    if (!is_plain) {
        log_->note(words(text::statuses::ended, exit.code, exit.message));
        for (const std::string &place : exit.places) {
            log_->note(words(text::statuses::trap_frame, place));
        }
        said += said.empty() ? "" : "\n";
        said += exit.message;
    }
    const std::string written = mounted_ ? mounted_->last_words() : std::string();
    if (!written.empty()) {
        exit.message = written;
    } else if (exit.code != 0 && !said.empty() &&
               spec()["terminationMessagePolicy"].is("FallbackToLogsOnError")) {
        exit.message = said;
    }
    return exit;
}

// --- its end

async::Task<void> Container::end(uint64_t grace_ms) {
    nudged_.set();
    while (run_ != nullptr) {
        co_await end_run(grace_ms);
        co_await node_.loop.turn_of_others();
    }
}

// First its preStop hook, then the call that runs may return, within the grace period.
async::Task<void> Container::end_run(uint64_t grace_ms) {
    Run *run = run_.get();
    if (run == nullptr) {
        co_return;
    }
    health_.rest();
    const uint64_t until_ms = node_.loop.now_ms() + grace_ms;
    if (!std::exchange(has_stopped_well_, true) && grace_ms != 0 && !record_.is_init) {
        const client::ObjectPtr pod = pod_.pod();
        const auto failed =
            co_await async::within(node_.loop, grace_ms, health_.before_stop(pod, spec(), *run));
        if (!failed || !failed->empty()) {
            pod_.tell(part(), events::FailedPreStopHook,
                      failed ? *failed : std::string(text::probes::hook_timeout.text));
        }
    }
    if (run_.get() != run) {
        co_return;
    }
    run->stop();
    const bool has_entry = !run->entry_point().empty();
    const auto wait = [](async::Signal &over) -> async::Task<void> { co_await over.wait(); };
    while (run_.get() == run && !run->has_ended()) {
        if (has_entry || node_.loop.now_ms() >= until_ms) {
            run->interrupt();
        }
        co_await async::within(node_.loop, interrupt_again_ms, wait(over_));
    }
}

// Not at once: whoever asks may be a task that this ends.
async::Task<void> Container::end_soon(Run &run, uint64_t grace_ms) {
    co_await node_.loop.turn_of_others();
    if (run_.get() == &run) {
        co_await end_run(grace_ms);
    }
}

void Container::health_changed() {
    pod_.changed();
}

void Container::unhealthy(std::string message) {
    pod_.tell(part(), events::Unhealthy, message);
}

void Container::end_for_health(std::string told, std::string cause, uint64_t grace_ms) {
    if (!told.empty()) {
        pod_.tell(part(), events::KillingUnhealthy, told);
    }
    verdict_ = std::move(cause);
    tasks_.spawn(end_soon(*run_, grace_ms));
}

void Container::hook_failed(std::string cause) {
    pod_.tell(part(), events::FailedPostStartHook, cause);
}

// --- changes

size_t Container::module_source() const {
    return std::hash<std::string>()(spec()["image"].text() + pod_.pod()->annotation(names::ann_wasm_base64));
}

void Container::nudge() {
    nudged_.set();
    if (run_) {
        run_->wake(); // its guards may have changed
    }
    const bool is_other = started_with_ != module_source();
    if (run_ && is_other && !is_renewing_ && !record_.is_init && !run_->is_frozen() && !pod_.is_stopping()) {
        is_renewing_ = true;
        pod_.tell(part(), events::KillingChanged, name());
        tasks_.spawn(end_soon(
            *run_, uint64_t((*pod_.pod())["spec"]["terminationGracePeriodSeconds"].number()) * 1000));
    }
}

void Container::refresh() {
    const bool is_frozen =
        run_ && run_->has_begun() && !run_->has_ended() && run_->is_frozen() && !run_->is_starting();
    if (is_frozen != record_.is_frozen && record_.is_running()) {
        record_.is_frozen = is_frozen;
        pod_.changed();
    }
}

// --- moves

void Container::report_ended_call() {
    if (run_ && run_->take_ended_call()) {
        pod_.tell(part(), events::CallEnded);
        node_log::print(words(text::statuses::call_ended, pod_.space() + "/" + pod_.name()));
    }
}

std::vector<std::string> Container::pack(bool &is_only_too_large) {
    is_only_too_large = false;
    std::vector<std::string> blockers = run_->blockers();
    if (!run_->packed.empty()) { // all snapshots of one freeze are the same
        return blockers;
    }
    if (const size_t bytes = config_bytes(config_); bytes > limits::k32s_config_bytes) {
        pod_.tell(part(), events::ConfigLeftBehind, bytes,
                  static_cast<unsigned long long>(limits::k32s_config_bytes));
    }
    std::string left;
    const client::ObjectPtr pod = pod_.pod();
    const SavedStates *states = node_.surroundings.saved_states();
    CarriedState state;
    const int32_t error = states == nullptr ? int32_t(abi::K32_ERR_NOENT) : states->load(*pod, state);
    if (error == abi::K32_ERR_IO) {
        blockers.emplace_back(text::blockers::state_unreadable.text);
        return blockers;
    }
    state.node = node_.facts.name;
    const Luggage luggage{*pod,
                          record_,
                          pod_.empty_dirs(),
                          config_,
                          log_.get(),
                          previous_log_.get(),
                          error == 0 ? &state : nullptr};
    size_t oversized = 0;
    const std::vector<std::string> more = luggage.pack(*run_, left, oversized);
    blockers.insert(blockers.end(), more.begin(), more.end());
    is_only_too_large = oversized != 0 && oversized == blockers.size();
    if (!left.empty()) {
        pod_.tell(part(), events::FilesLeftBehind, left);
    }
    return blockers;
}

size_t Container::saved_config_bytes() const {
    const size_t bytes = config_bytes(config_);
    return bytes <= limits::k32s_config_bytes ? bytes : 0;
}

// Files are not copied.
size_t Container::luggage_bytes() const {
    const SavedStates *states = node_.surroundings.saved_states();
    const size_t state_bytes = states == nullptr || states->is_empty() ? 0 : 2 * abi::state_bytes;
    return size_t(2 * limits::k32s_log_bytes + pod_.pod()->text_bytes() + saved_config_bytes() + state_bytes);
}

void Container::become() {
    has_served_ = has_run_ = is_lost_ = false;
    record_.container_id.clear();
    if (run_) {
        run_->publisher()->become(pod_.uid());
    }
}

async::Task<bool> Container::come_back() {
    if (!run_ || run_->has_ended()) {
        co_return false;
    }
    record_.name_run(pod_.uid(), hex(run_->module().digest), record_.restarts);
    record_.run(now_text());
    record_.is_frozen = false;
    const bool is_ours = co_await pod_.settle();
    if (is_ours) {
        has_served_ = true;
    } else {
        record_.container_id.clear();
        record_.is_frozen = true;
    }
    co_return is_ours;
}

} // namespace kube32::kubelet
