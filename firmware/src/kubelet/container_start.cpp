// How a run of a container starts: afresh, or with a state that it had.
#include "container.hpp"

#include "exits.hpp"
#include "files_reader.hpp"
#include "pod.hpp"
#include "settings.hpp"
#include "sockets/pool.hpp"
#include "storage/pod_storage.hpp"
#include "words.hpp"

#include "kube32/base/memory.hpp"
#include "kube32/base/node_log.hpp"
#include "kube32/base/pod_pool.hpp"
#include "kube32/base/shortage.hpp"
#include "kube32/formats/k32s_reader.hpp"
#include "kube32/formats/sha256.hpp"
#include "kube32/generated/board.hpp"
#include "kube32/generated/messages.hpp"
#include "kube32/generated/names.hpp"
#include "kube32/platform/files.hpp"
#include "kube32/platform/system.hpp"
#include "kube32/platform/virtual_time.hpp"
#include "kube32/wasm/pod_abi.hpp"

#include <algorithm>
#include <array>

namespace kube32::kubelet {

namespace {

constexpr uint32_t retry_first_ms = 200;
constexpr uint32_t retry_most_ms = 5000;
constexpr uint64_t data_stall_ms =
    10000; // a Checkpoint's data that stop coming for this long are asked for again

async::Task<void> until(async::Signal &signal) {
    co_await signal.wait();
}

} // namespace

// --- a start

void Container::show(const Obstacle &obstacle) {
    std::string_view reason = text::reasons::config_error.text;
    std::string message = obstacle.message;
    switch (obstacle.kind) {
    case Obstacle::Kind::name:
        reason = text::reasons::image_invalid.text;
        break;
    case Obstacle::Kind::image:
        reason = text::reasons::image_backoff.text;
        message = words(text::statuses::image_backoff, record_.image, obstacle.message);
        break;
    case Obstacle::Kind::pull:
    case Obstacle::Kind::mount:
        reason = text::reasons::container_creating.text;
        break;
    case Obstacle::Kind::memory:
        reason = text::reasons::no_memory.text;
        break;
    default:
        break;
    }
    if (record_.waiting == reason && record_.message == message) {
        return;
    }
    record_.wait(std::string(reason), message);
    record_.cause = obstacle.cause;
    pod_.changed();
    if (obstacle.kind == Obstacle::Kind::mount) {
        pod_.tell(part(), events::FailedMount, obstacle.volume, obstacle.message);
    } else if (obstacle.kind == Obstacle::Kind::name) {
        pod_.tell(part(), events::InspectFailed, record_.image, obstacle.message);
    } else if (obstacle.kind == Obstacle::Kind::image) {
        pod_.tell(part(), events::Failed,
                  std::string(text::reasons::image_pull.text) + ": " + obstacle.message);
    } else if (obstacle.kind != Obstacle::Kind::pull) {
        pod_.tell(part(), events::Failed, "Error: " + obstacle.message);
    }
}

// A short entry point returns before `admit` has had its turn.
void Container::note_short_run() {
    if (run_->has_begun() && !run_->entry_point().empty() && !record_.is_running()) {
        record_.run(now_text());
        tell_started();
    }
}

// Starts the container, as often as it takes. Nothing: `run_` is ready to live. Else how the start ended.
async::Task<std::optional<Exit>> Container::start_until_running() {
    uint32_t memory_retry_ms = retry_first_ms; // a shortage often ends with the request that caused it
    while (true) {
        nudged_.clear();
        std::optional<Exit> exit;
        if (ModulePtr module = co_await load_module()) {
            const bool is_local = has_config_ || pod_.is_resumed_offline || pod_.is_driver();
            const Throttle::Ticket ticket = co_await node_.starts.enter(node_.loop, is_local);
            exit = co_await start_run(std::move(module));
            is_charged_ = false;
        }
        if (exit) {
            co_return exit;
        }
        if (run_) {
            if (pod_.is_stopping()) { // since the start began
                run_->stop();
            }
            run_tasks_.spawn(admit(*run_));
            co_return std::nullopt;
        }
        if (pod_.is_stopping()) {
            co_return stopped();
        }
        uint32_t pause_ms = limits::pod_image_retry_ms;
        if (std::exchange(is_cut_off_, false)) {
            pause_ms = retry_first_ms;
        } else if (record_.waiting == text::reasons::no_memory.text) {
            pause_ms = std::exchange(memory_retry_ms, std::min(2 * memory_retry_ms, pause_ms));
            if (is_owed_memory()) {
                memory::node_shortage.note_failure(node_.loop.now_ms());
            }
        }
        co_await async::within(node_.loop, pause_ms, until(nudged_));
    }
}

// Without a module, the status says what is missing.
async::Task<ModulePtr> Container::load_module() {
    if (is_kept_ && pod_.hold) { // its saved state is being handed over
        co_return nullptr;
    }
    if (const SavedStates *states = node_.surroundings.saved_states()) {
        if (const uint32_t wait_ms = states->retry_wait_ms(*pod_.pod())) {
            co_await node_.loop.sleep(wait_ms);
        }
    }
    const JsonView own = spec(); // valid until the first wait
    record_.image = own["image"].text();
    started_with_ = module_source();
    Obstacle obstacle;
    settings_of(*pod_.pod(), own, obstacle);
    ModulePtr module;
    if (!obstacle) {
        is_translating_ = precedence() != Precedence::none;
        auto loading = node_.modules.load(pod_.pod(), own, obstacle, node_.facts.card);
        module = co_await loading;
        is_translating_ = false;
    }
    if (!obstacle) {
        obstacle = co_await node_.modules.load_program(program_digest(*pod_.pod()), program_);
    }
    if (!obstacle && record_.is_init && wasm::entry_point(*module).empty()) {
        obstacle = config_obstacle(words(text::statuses::init_stays, name()), true);
    }
    if (obstacle) {
        show(obstacle);
        co_return nullptr;
    }
    co_await wait_for_translations();
    co_return module;
}

// Makes `run_`. Without one the status says what is missing, or the Exit how it failed.
async::Task<std::optional<Exit>> Container::start_run(ModulePtr module) {
    if ((is_kept_ && pod_.hold) || pod_.is_stopping()) { // since its module began to load
        co_return std::nullopt;
    }
    const client::ObjectPtr &pod = pod_.pod(); // a copy would keep an old version during the waits below
    Obstacle obstacle;
    Run::Settings settings = settings_of(*pod, spec(), obstacle);
    const bool is_moved = settings.restored && !has_run_ && !record_.is_init;
    settings.object = &pod_.pod();
    settings.stack = node_.stack;
    settings.board = node_.hardware;
    settings.claim = pod_.claim();
    settings.holds_outputs = pod->annotation(names::ann_hold_outputs) == "true";
    settings.restored = is_kept_ || is_moved;
    settings.is_guarded = pod_.is_guarded();
    const bool is_restored = settings.restored;
    const std::optional<uint64_t> limit = settings.memory_limit;
    if (!obstacle) {
        obstacle = memory_obstacle(*module, limit);
    }
    if (obstacle) {
        show(obstacle);
        co_return std::nullopt;
    }
    const std::string digest = hex(module->digest);
    if constexpr (board::has_node_storage) {
        if (node_.facts.card != nullptr && wasm::may_use_files(*module)) {
            settings.storage = std::make_shared<PodStorage>(node_.loop, *node_.facts.card, record_.image,
                                                            pod->annotation(names::ann_blobs));
        }
    }
    std::shared_ptr<Log> log;
    std::shared_ptr<Run> run;
    memory::as_records([&] {
        log = std::make_shared<Log>(node_.loop, std::string());
        log->on_notice = [this](Log::Notice notice, std::string_view text) {
            platform::VirtualTime *time = platform::virtual_time();
            if (time != nullptr && notice == Log::Notice::line) {
                time->note_line(pod_.space(), pod_.name(), text);
                return;
            }
            const bool is_failure = notice == Log::Notice::handler_failed;
            pod_.tell(part(), is_failure ? events::HandlerFailed : events::VolumeNearlyFull, text);
        };
        run = std::make_shared<Run>(node_.loop, node_.surroundings, module, *log,
                                    node_.surroundings.publisher(pod_.space(), pod_.uid()),
                                    std::move(settings));
    });
    Unpacked had;
    std::optional<Exit> failed;
    if (!is_restored) {
        failed = co_await surround(*run, had, obstacle);
    }
    if (!obstacle && !failed) {
        obstacle = memory_obstacle(*module, limit); // others may have started meanwhile
    }
    if (!obstacle && !failed && node_.sockets != nullptr && run->has(abi::Grant::sockets)) {
        obstacle = memory::as_records([&] { return run->open_sockets(*node_.sockets, spec()); });
    }
    if (!obstacle && !failed) {
        is_charged_ = true;
        wasm::Trap trap = wasm::Trap::none;
        const Error error = memory::as_records([&] { return run->prepare(&trap); });
        if (error.kind() == ErrorKind::memory) {
            obstacle = short_of(run->wanted_bytes(), memory::largest_for_pod());
        } else if (error.kind() == ErrorKind::trap && !is_restored) {
            failed = run->exit_of_start(error, trap);
        } else if (error) { // a limit of the pod or the node, which no restart would change
            obstacle = config_obstacle(words(text::module_refusals::prefix, error.text()));
        }
    }
    if (is_restored && !obstacle && !failed) {
        failed = co_await fill(*run, had, obstacle);
        if (is_cut_off_) {
            co_return std::nullopt;
        }
        if (!failed && !obstacle) {
            failed = co_await surround(*run, had, obstacle);
        }
    }
    if (obstacle) {
        show(obstacle);
        co_return std::nullopt;
    }
    if (is_kept_ && (pod_.hold || pod_.is_stopping())) { // since this start began
        co_return std::nullopt;
    }
    // A pod that goes on has restarted as often as it had where it comes from.
    record_.restarts = std::max(record_.restarts, had.restarts);
    const uint32_t count = record_.restarts + uint32_t(has_run_);
    // A driver, or a pod with a stored spec, has no snapshot that its new containerID must invalidate first.
    is_lost_ = is_lost_ && !((pod_.is_resumed_offline || pod_.is_driver()) && pod_.starts_from_spec());
    if (is_lost_ && !failed) {
        const bool is_ours = co_await announce(digest, count);
        if (!is_ours) {
            co_return std::nullopt;
        }
    }
    if (!is_restored) {
        memory::as_records([&] { record_.name_run(pod_.uid(), digest, count); });
        std::string mark;
        Field(count).append_to(mark);
        if (const Error error = platform::keep_file(mark_file(), as_bytes(mark))) {
            node_log::print(error.text()); // the status says it as well
        }
    }
    log->container_id = record_.container_id;
    log->take_over(had.log);
    previous_log_ = log_ ? std::move(log_) : std::move(previous_log_);
    log_ = std::move(log);
    if (!had.previous_end.empty()) {
        record_.last_terminated = had.previous_end;
        previous_log_ = std::make_shared<Log>(node_.loop, std::string());
        previous_log_->take_over(had.previous_log);
        previous_log_->close();
    }
    has_stopped_well_ = false;
    if (!failed) {
        run_ = std::move(run);
    }
    co_return failed;
}

// The environment and the files, before the first call. A restored container has those that it had, and so
// has one that restarts, or starts from its stored spec, while the API server is unreachable.
async::Task<std::optional<Exit>> Container::surround(Run &run, Unpacked &had, Obstacle &obstacle) {
    const client::ObjectPtr pod = pod_.pod();
    const JsonView own = spec();
    if (!has_config_ && pod_.is_resumed_offline) {
        load_config();
    }
    if (!had.config && has_config_ && !node_.surroundings.lease_is_fresh()) {
        had.config = config_;
    }
    ConfigSource source = had.config
                              ? ConfigSource(node_.api, node_.tokens, pod_.space(), std::move(*had.config))
                              : ConfigSource(node_.api, node_.tokens, pod_.space());
    source.claims_folder = pod_.folder() + "/claims/";
    source.is_offline = !node_.surroundings.lease_is_fresh();
    Environment environment;
    if (!(*pod)["spec"]["enableServiceLinks"].is("false")) {
        environment.links = node_.surroundings.service_variables(pod_.space());
    }
    co_await fill_environment(pod, own, source, node_.facts, environment, obstacle);
    pod_.add_hardware_variables(environment.own);
    if (!obstacle) { // it may have changed since the start began
        obstacle = co_await node_.modules.load_program(program_digest(*pod), program_);
    }
    if (!obstacle) {
        mounted_ = co_await Mounted::make(pod, program_, own, pod_.empty_dirs(), source, node_.facts,
                                          environment, obstacle);
    }
    if (!obstacle) {
        if (wasm::may_use_files(run.module())) {
            mounted_->add_last_words(own);
        }
        memory::as_records(
            [&] { run.surround(environment, arguments_of(own, environment), mounted_->table()); });
        config_ = std::move(source.given);
        has_config_ = true;
        if (source.has_asked()) {
            store_config();
        }
        pod_.has_volumes();
    } else if (source.is_unanswered && has_config_) {
        obstacle = Obstacle();
        had.config = config_;
        co_await surround(run, had, obstacle);
    }
    co_return std::nullopt;
}

// Updates the mounted ConfigMaps, Secrets and fields periodically, and when the pod's annotations change.
async::Task<void> Container::renew_files() {
    for (bool lacks_program = false;;) {
        co_await async::within(
            node_.loop, lacks_program ? retry_most_ms : uint32_t(limits::volume_refresh_ms), until(nudged_));
        nudged_.clear();
        const client::ObjectPtr pod = pod_.pod();
        const Obstacle obstacle = co_await node_.modules.load_program(program_digest(*pod), program_);
        lacks_program = bool(obstacle);
        if (lacks_program) { // the old one keeps running
            pod_.tell(part(), events::Failed, "Error: " + obstacle.message);
            continue;
        }
        ConfigSource source(node_.api, node_.tokens, pod_.space());
        const bool has_changed = co_await mounted_->renew(pod, program_, source, node_.facts);
        if (has_changed && run_) {
            run_->wake();
        }
        for (auto &[volume, files] : source.given.files) {
            config_.files[volume] = std::move(files);
        }
        if (source.has_asked()) {
            store_config();
        }
    }
}

// --- restored state

async::Task<std::optional<Exit>> Container::fill(Run &run, Unpacked &had, Obstacle &obstacle) {
    std::optional<Exit> failed;
    if (is_kept_) {
        const platform::KeptFile file(kept_file());
        FilesReader files(pod_.empty_dirs());
        wasm::StateSink sink(run.instance(), run, &files);
        const wasm::StateExpectation expectation(run.instance());
        SnapshotReader reader(sink, &expectation.get());
        Error error = reader.feed(file.content());
        error = error ? std::move(error) : reader.finish();
        error = error ? std::move(error) : files.finish();
        if (error.kind() == ErrorKind::memory) {
            obstacle = {Obstacle::Kind::memory, std::string(error.text()), false, {}};
            co_return std::nullopt;
        }
        if (error) { // the restart policy decides what follows; a move's Checkpoint has the state, too
            platform::remove_file(kept_file());
            is_kept_ = false;
            tell_lost(error.text());
            co_return lost();
        }
    } else {
        failed = co_await fetch(run, pod_.pod()->annotation(names::ann_restore_from), obstacle);
    }
    if (!failed && !obstacle && !is_cut_off_) {
        if (const Error error = unpack(run, had); error.kind() == ErrorKind::memory) {
            obstacle = {Obstacle::Kind::memory, std::string(error.text()), false, {}};
        } else if (error) {
            failed = not_restored(error.text(), error.cause());
        }
    }
    SavedStates *states = node_.surroundings.saved_states();
    if (!failed && !obstacle && had.state && states != nullptr &&
        states->restore(*pod_.pod(), *had.state, node_.facts.name) != 0) {
        obstacle =
            config_obstacle(words(text::statuses::state_unstored, unsigned(limits::node_saved_states)));
    }
    co_return failed;
}

// A Checkpoint's data. Somebody has them, so it asks again until it gets an answer.
async::Task<std::optional<Exit>> Container::fetch(Run &run, std::string checkpoint, Obstacle &obstacle) {
    const std::string path =
        client::path_of("kube32.io/v1", pod_.space(), "checkpoints", checkpoint) + "/data";
    for (uint32_t pause_ms = retry_first_ms;; pause_ms = std::min(2 * pause_ms, retry_most_ms)) {
        auto opened = co_await async::within(node_.loop, data_stall_ms, node_.api.open("GET", path));
        net::Response *response = opened && *opened ? &**opened : nullptr;
        if (response != nullptr && response->head.status == 200) {
            FilesReader files(pod_.empty_dirs());
            wasm::StateSink sink(run.instance(), run, &files);
            const wasm::StateExpectation expectation(run.instance());
            SnapshotReader reader(sink, &expectation.get());
            std::array<uint8_t, 1024> piece;
            int32_t got = 1;
            Error error;
            while (got > 0 && !error) {
                const auto came = co_await async::within(node_.loop, data_stall_ms, response->read(piece));
                got = came.value_or(-1);
                error = got > 0 ? reader.feed(std::span(piece).first(size_t(got))) : Error();
            }
            if (got < 0) { // from the beginning, and into another instance
                is_cut_off_ = true;
                co_return std::nullopt;
            }
            error = error ? std::move(error) : reader.finish();
            error = error ? std::move(error) : files.finish();
            if (!error) {
                co_return std::nullopt;
            }
            if (error.kind() == ErrorKind::memory) {
                obstacle = {Obstacle::Kind::memory, std::string(error.text()), false, {}};
                co_return std::nullopt;
            }
            co_return not_restored(error.text(), error.cause());
        }
        if (response != nullptr && response->head.status == 404) {
            co_return not_restored(words(text::refusals::no_data, checkpoint));
        }
        co_await node_.loop.sleep(pause_ms);
    }
}

// Writes the next containerID before the first call. False: the pod is not ours any more.
async::Task<bool> Container::announce(std::string digest, uint32_t count) {
    const uint32_t before = record_.restarts;
    record_.name_run(pod_.uid(), digest, count);
    record_.wait(std::string(text::reasons::container_creating.text));
    const bool is_ours = co_await pod_.settle();
    is_lost_ = !is_ours;
    record_.restarts = is_ours ? record_.restarts : before;
    co_return is_ours;
}

// Reports a run that takes calls. A restored one serves only when the API server has answered that it is
// ours.
async::Task<void> Container::admit(Run &run) {
    co_await run.begun().wait();
    if (run.has_ended()) {
        co_return;
    }
    health_.begin(pod_.pod(), record_.is_init ? JsonView() : spec(), run, run.is_starting());
    if (run.is_starting()) {
        const bool was_kept = is_kept_;
        record_.name_run(pod_.uid(), hex(run.module().digest), record_.restarts);
        record_.run(platform::unix_us() == 0 && record_.is_running() ? record_.started_at : now_text());
        bool is_ours = was_kept && has_served_ && pod_.is_resumed_offline && !pod_.is_silent();
        if (!is_ours) {
            is_ours = co_await pod_.settle();
        }
        if (run.has_ended() ||
            (!is_ours && pod_.is_silent())) { // what is saved now can begin in the next life
            co_return;
        }
        if (!is_ours) { // another copy has the pod's state
            record_.container_id.clear();
            record_.wait(std::string(text::reasons::container_creating.text));
            pod_.give_up();
            run.stop();
            co_return;
        }
        // From here on the pod is newer than what was kept: it must not serve before that is gone.
        while (was_kept && !platform::remove_file(kept_file())) {
            co_await node_.loop.sleep(uint32_t(limits::pod_image_retry_ms));
        }
        is_kept_ = false;
        if (was_kept) {
            const uint64_t now_ms = platform::unix_us() / 1000;
            pod_.tell(part(), events::RestoredFromDisk, name(), node_.facts.name,
                      age_text(now_ms - std::min(now_ms, run.saved_at_ms())));
        }
        log_->container_id = record_.container_id;
        run.serve();
    } else {
        record_.run(now_text());
    }
    has_served_ = true;
    health_.go_on();
    refresh();
    pod_.changed();
    tell_started();
    if (is_config_unstored_) {
        node_log::print(words(text::statuses::config_unstored, pod_.space() + "/" + pod_.name()));
    }
    while (is_config_unstored_) {
        co_await node_.loop.sleep(retry_most_ms);
        store_config();
    }
    if (mounted_->can_change()) {
        co_await renew_files();
    }
}

void Container::tell_started() {
    // These Events would wait in a small heap until the node connects, which is when it has the least to
    // spare.
    const bool is_offline = pod_.is_resumed_offline && !node_.surroundings.lease_is_fresh();
    if (is_offline && !memory::has_free(memory::Work::prefers, limits::tls_handshake_bytes)) {
        return;
    }
    const wasm::Module &module = run_->module();
    pod_.tell(part(), events::Pulled, hex(module.digest), record_.image,
              static_cast<unsigned long long>(module.wasm_bytes));
    pod_.tell(part(), events::Created, name());
    pod_.tell(part(), events::Started, name());
}

} // namespace kube32::kubelet
