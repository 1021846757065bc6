// The life of a pod on its node.
#include "pod.hpp"

#include "roster.hpp"
#include "saved_states.hpp"
#include "words.hpp"

#include "kube32/async/wait_for.hpp"
#include "kube32/base/memory.hpp"
#include "kube32/base/request_frame.hpp"
#include "kube32/generated/hardware.hpp"
#include "kube32/generated/messages.hpp"
#include "kube32/generated/names.hpp"
#include "kube32/json/streamed.hpp"
#include "kube32/platform/files.hpp"
#include "kube32/platform/system.hpp"
#include "kube32/wasm/native.hpp"

#include <algorithm>

namespace kube32::kubelet {

namespace {

constexpr uint32_t pod_retry_first_ms = 200;
constexpr uint32_t pod_retry_most_ms = 5000;
constexpr uint64_t last_write_ms = 2000; // of a node that stops

} // namespace

PodWorker::PodWorker(Node &node, client::ObjectPtr pod)
    : turn(node.loop), node_(node), pod_(std::move(pod)), space_(pod_->namespace_()), name_(pod_->name()),
      uid_(pod_->uid()), empty_dirs_(empty_dirs_of(*pod_)), clean_(node.loop), handed_in_(node.loop),
      stopped_(node.loop), deadline_(node.loop), tasks_(node.loop) {
    const JsonView spec = (*pod_)["spec"];
    for (const JsonView container : spec["initContainers"]) {
        init_containers_.push_back(std::make_unique<Container>(node, *this, container, true));
        record_.init_containers.push_back(&init_containers_.back()->record());
    }
    for (const JsonView container : spec["containers"]) {
        containers_.push_back(std::make_unique<Container>(node, *this, container, false));
        record_.containers.push_back(&containers_.back()->record());
    }
    record_.start_time = now_text();
    needs_slot_ = !is_admitted(*pod_);
    has_topics_ = pod_->has_annotation(names::ann_topics);
    clean_.set();
    unmark_resumable();
    if (platform::exists(hold_file())) {
        const client::ObjectPtr note =
            client::Object::read_in_place(as_text(platform::KeptFile(hold_file()).content()));
        if (note != nullptr) {
            hold = Hold{(*note)["checkpoint"].text(), (*note)["uid"].text()};
        }
    }
}

// --- what it is

std::string PodWorker::folder() const {
    return node_.folder + "/pods/" + uid_;
}

Container *PodWorker::container(std::string_view name) const {
    for (const auto *part : {&containers_, &init_containers_}) {
        for (const auto &container : *part) {
            if (container->name() == name) {
                return container.get();
            }
        }
    }
    return nullptr;
}

Run *PodWorker::run() const {
    for (const auto &container : containers_) {
        if (container->run() != nullptr && container->run()->takes_requests()) {
            return container->run();
        }
    }
    return containers_.empty() ? nullptr : containers_.front()->run();
}

bool PodWorker::takes_events() const {
    return std::any_of(containers_.begin(), containers_.end(), [](const auto &container) {
        return container->run() != nullptr && container->run()->takes_events();
    });
}

std::vector<Event> PodWorker::take_late_events() {
    std::vector<Event> late;
    for (const std::unique_ptr<Container> &container : containers_) {
        if (Run *run = container->run()) {
            const std::vector<Event> more = run->take_late_events();
            late.insert(late.end(), more.begin(), more.end());
        }
    }
    return late;
}

bool PodWorker::deliver(const Event &event) {
    bool taken = false;
    for (const auto &container : containers_) {
        Run *run = container->run();
        if (run == nullptr || run->has_ended() || !run->takes_events()) {
            continue;
        }
        if (run->deliver(event)) {
            taken = true;
        } else if (!memory::has_room(memory::Work::queues, event.payload.size())) {
            report_dropped(event.topic, text::statuses::event_no_memory.text);
        } else {
            report_dropped(event.topic,
                           words(text::statuses::event_queue_full, unsigned(limits::pod_event_queue),
                                 unsigned(limits::pod_held_events)));
        }
    }
    return taken;
}

bool PodWorker::has_channel(std::string_view name) const {
    return std::any_of(containers_.begin(), containers_.end(), [name](const auto &container) {
        return container->run() != nullptr && container->run()->has_channel(name);
    });
}

void PodWorker::report_dropped(std::string_view topic, std::string_view cause) {
    const uint64_t now_ms = node_.loop.now_ms();
    if (now_ms >= next_drop_report_ms_ && !is_stopping() && !is_away) {
        next_drop_report_ms_ = now_ms + limits::pod_drop_report_ms;
        tell(std::string(), events::EventDropped, topic, node_.facts.name, cause);
    }
}

void PodWorker::stir() {
    for (const auto &container : containers_) {
        if (container->run() != nullptr) {
            container->run()->stir();
        }
    }
}

uint64_t PodWorker::memory_bytes() const {
    uint64_t sum = 0;
    for (const auto *part : {&containers_, &init_containers_}) {
        for (const auto &container : *part) {
            sum += container->memory_bytes();
        }
    }
    return sum;
}

uint64_t PodWorker::promised_bytes(Container::Precedence above) const {
    uint64_t sum = 0;
    for (const auto &container : containers_) {
        sum += container->outranks(above) ? container->promised_bytes() : 0;
    }
    return sum == 0 || hold || is_away || is_stopping() || is_finished() ? 0 : sum;
}

bool PodWorker::is_finished() const {
    return has_ended(*pod_, record_);
}

bool PodWorker::waits_for_memory() const {
    const auto waits = [](const Record *record) { return record->waiting == text::reasons::no_memory.text; };
    return std::any_of(record_.containers.begin(), record_.containers.end(), waits) ||
           std::any_of(record_.init_containers.begin(), record_.init_containers.end(), waits);
}

client::ObjectPtr PodWorker::replace_object(client::ObjectPtr pod) {
    has_topics_ = pod->has_annotation(names::ann_topics);
    return std::exchange(pod_, std::move(pod));
}

// Each event asks every pod, and few of them have topics.
bool PodWorker::is_subscribed(std::string_view topic) const {
    if (!has_topics_) {
        return false;
    }
    std::string topics = "," + pod_->annotation(names::ann_topics) + ",";
    std::ranges::replace_if(topics, [](char c) { return c == ' ' || (c >= '\t' && c <= '\r'); }, ',');
    return topics.find("," + std::string(topic) + ",") != topics.npos;
}

// --- its life

void PodWorker::start() {
    const JsonView phase = (*pod_)["status"]["phase"];
    if (!hold && !phase.is("Succeeded") && !phase.is("Failed")) {
        is_started_ = true;
        watch_deadline();
        tasks_.spawn(live());
        reconcile();
    }
}

// Init containers run one after the other, then the others start; not in a pod that is restored.
async::Task<void> PodWorker::live() {
    if (node_.is_safe_boot) {
        report_waiting(hardware::reason_safe_boot, words(text::board::safe, unsigned(limits::board_crashes)));
        co_return;
    }
    if (needs_slot_) {
        const bool has_slot = co_await claim_slot();
        if (!has_slot) {
            co_return;
        }
    }
    if (node_.hardware != nullptr) {
        const bool is_granted = co_await claim_hardware();
        if (!is_granted) {
            co_return;
        }
    }
    const bool is_restored = pod_->has_annotation(names::ann_restore_from);
    for (const auto &container : containers_) {
        if (!init_containers_.empty() && !is_restored && !container->record().is_running()) {
            container->wait(text::reasons::pod_initializing.text);
        }
    }
    for (const auto &container : init_containers_) {
        if (is_restored) {
            container->skip();
            continue;
        }
        const bool is_done = co_await container->run_init();
        changed();
        if (!is_done || is_stopping()) {
            co_return;
        }
    }
    for (const auto &container : containers_) {
        container->start();
    }
}

void PodWorker::update(client::ObjectPtr pod) {
    const bool is_newer = pod->uid() == uid_ && pod->version() >= pod_->version();
    if (node_.roster != nullptr) {
        node_.roster->share(is_newer ? pod : pod_);
    }
    if (!is_newer) {
        return;
    }
    const client::ObjectPtr before = replace_object(std::move(pod));
    if (claim_ != nullptr && has_ended(*pod_, record_)) {
        claim_.reset();
    }
    store_spec();
    reconcile();
    tell_guarded();
    watch_deadline();
    if ((*pod_)["spec"]["readinessGates"] &&
        json_hash((*pod_)["status"]["conditions"]) != json_hash((*before)["status"]["conditions"])) {
        changed();
    }
    const bool is_other =
        json_hash((*pod_)["spec"]) != json_hash((*before)["spec"]) ||
        json_hash((*pod_)["metadata"]["annotations"]) != json_hash((*before)["metadata"]["annotations"]);
    if ((*pod_)["metadata"]["deletionTimestamp"] && !is_stopping_) {
        begin_deletion(*pod_);
    } else if (is_other) {
        for (const auto *part : {&containers_, &init_containers_}) {
            for (const auto &container : *part) {
                container->nudge();
            }
        }
    }
}

void PodWorker::relisted(client::ObjectPtr pod) {
    if (pod->uid() == uid_) {
        replace_object(std::move(pod));
        store_spec();
        reconcile();
        if (std::exchange(is_removed_, false)) { // the server may have lost the deletion
            tasks_.spawn(remove_object());
        }
    }
}

// A deadline may be set late, or made shorter.
void PodWorker::watch_deadline() {
    const int64_t seconds = (*pod_)["spec"]["activeDeadlineSeconds"].number();
    if (seconds == deadline_s_ || is_stopping()) {
        return;
    }
    deadline_s_ = seconds;
    deadline_.close();
    const uint64_t now = platform::unix_us();
    const uint64_t begun = read_time((*pod_)["status"]["startTime"].text()).value_or(now);
    const uint64_t passed_ms = (now - std::min(now, begun)) / 1000;
    if (seconds > 0) {
        deadline_.spawn(expire(uint64_t(seconds) * 1000 - std::min(uint64_t(seconds) * 1000, passed_ms)));
    }
}

async::Task<void> PodWorker::expire(uint64_t after_ms) {
    constexpr uint64_t day_ms = 86400000; // the loop sleeps for 49 of them at most
    for (; after_ms > day_ms; after_ms -= day_ms) {
        co_await node_.loop.sleep(uint32_t(day_ms));
    }
    co_await node_.loop.sleep(uint32_t(after_ms));
    if (is_away || is_stopping()) { // it counts where the pod is
        co_return;
    }
    record_.reason = text::reasons::deadline.text;
    record_.message = text::statuses::pod_deadline.text;
    record_.is_failed = is_expired_ = true;
    tell(std::string(), events::DeadlineExceededPod, record_.message);
    changed();
    co_await end_all(uint64_t((*pod_)["spec"]["terminationGracePeriodSeconds"].number()) * 1000);
    changed();
}

// --- its status

void PodWorker::changed() {
    if (is_silent_) {
        return;
    }
    if (is_finished()) { // the API server may be unreachable
        store_spec();
    }
    is_changed_ = true;
    if (!is_writing_) {
        is_writing_ = true;
        clean_.clear();
        tasks_.spawn(write_status());
    }
}

// The status of a pod that is held for a migration belongs to that protocol.
bool PodWorker::is_misreported() const {
    return is_started_ && !is_silent_ && !is_stopping_ && !is_away && !hold &&
           !is_reported(*pod_, record_, node_.facts.ip);
}

// Corrects the status if the API shows something else than what runs, whoever caused that.
void PodWorker::reconcile() {
    for (const auto &container : containers_) {
        if (container->date_start()) {
            changed();
        }
    }
    if (!is_repairing_ && is_misreported()) {
        is_repairing_ = true;
        tasks_.spawn(repair_status());
    }
}

// The first pause lets the watch catch up with this node's own writes. It grows, so that another writer who
// insists causes no write loop.
async::Task<void> PodWorker::repair_status() {
    for (uint64_t pause_ms = limits::pod_status_repair_ms;;
         pause_ms = std::min<uint64_t>(2 * pause_ms, limits::pod_status_repair_max_ms)) {
        co_await node_.loop.sleep(uint32_t(pause_ms));
        if (!is_misreported()) {
            break;
        }
        if (!is_writing_) {
            sent_.reset();
            changed();
        }
    }
    is_repairing_ = false;
}

async::Task<void> PodWorker::write_status() {
    uint32_t pause_ms = pod_retry_first_ms;
    while (is_changed_ && !is_silent_) {
        {
            async::Slot slot(node_.api.writers);
            co_await node_.api.turn_of(slot);
            if (is_silent_) {
                break;
            }
            is_changed_ = false;
            async::Task<Written> sending = memory::for_request([this] { return send_status(); });
            written_ = co_await sending;
        }
        if (written_ == Written::again) {
            is_changed_ = true;
            co_await node_.loop.sleep(pause_ms);
            pause_ms = std::min(2 * pause_ms, pod_retry_most_ms);
        }
    }
    is_writing_ = false;
    clean_.set();
}

async::Task<bool> PodWorker::settle() {
    while (!is_silent_) {
        changed();
        co_await clean_.wait();
        if (written_ != Written::invalid) {
            co_return written_ == Written::yes;
        }
        co_await node_.loop.sleep(pod_retry_most_ms);
    }
    co_return false;
}

// A restored pod that has not started, and one with readiness gates, which others write: only if nobody has
// changed it since.
async::Task<PodWorker::Written> PodWorker::send_status() {
    // The request would be refused, and cancelled when the worker goes, which closes its TLS connection.
    if (is_away && is_stopping_) {
        co_return Written::not_ours;
    }
    if (is_early && !node_.roster->known.is_set()) { // building a patch in vain would delay other early pods
        co_return Written::again;
    }
    const bool is_starting = pod_->has_annotation(names::ann_restore_from) && !record_.is_named();
    const bool is_shared = is_starting || (*pod_)["spec"]["readinessGates"].size() != 0;
    if constexpr (wasm::native::is_available) {
        update_engine();
    }
    std::string patch = status_patch(*pod_, record_, node_.facts.ip, is_shared);
    Sha256 hash;
    hash.update(as_bytes(patch));
    const std::optional<Digest> digest = hash.finish();
    const bool is_doubted = std::exchange(is_doubted_, false);
    if (digest && digest == sent_ && !is_doubted) {
        co_return Written::yes;
    }
    sent_.reset();
    // Others write this status, too: the next patch needs the version that this one makes. Else the watch
    // tells soon.
    const std::string path = client::path_of("v1", space_, "pods", name_) + "/status";
    client::Answer answer;
    if (is_shared) {
        answer = co_await node_.api.patch(path, std::move(patch));
    } else {
        answer = co_await node_.api.tell("PATCH", path, client::patch_type, std::move(patch));
    }
    if (answer.ok()) {
        sent_ = digest;
        if (answer.object != nullptr && answer.object->version() > pod_->version()) {
            update(answer.object);
        }
        co_return Written::yes;
    }
    if (answer.is(422)) {
        co_return Written::invalid;
    }
    if (!is_gone(answer) && !answer.is(409)) {
        co_return Written::again;
    }
    if (!answer.is(409) || !is_shared) {
        co_return Written::not_ours;
    }
    const client::Answer now = co_await node_.api.get(client::path_of("v1", space_, "pods", name_));
    if (!now.ok() || now.object == nullptr) {
        co_return is_gone(now) ? Written::not_ours : Written::again;
    }
    update(now.object);
    co_return now.object->uid() == uid_ ? Written::again : Written::not_ours;
}

// --- its end

async::Task<void> PodWorker::end_all(uint64_t grace_ms) {
    size_t running = containers_.size() + init_containers_.size();
    async::Signal ended(node_.loop);
    async::Tasks ends(node_.loop);
    const auto end = [](Container &container, uint64_t grace, size_t &left,
                        async::Signal &all) -> async::Task<void> {
        co_await container.end(grace);
        if (--left == 0) {
            all.set();
        }
    };
    for (const auto *part : {&containers_, &init_containers_}) {
        for (const auto &container : *part) {
            ends.spawn(end(*container, grace_ms, running, ended));
        }
    }
    if (running != 0) {
        co_await ended.wait();
    }
    co_await node_.loop.turn_of_others(); // containers without a run notice that the pod stops
}

async::Task<void> PodWorker::stop_now(uint64_t grace_ms) {
    co_await end_all(grace_ms);
    claim_.reset();
    if (!is_silent_) {
        platform::remove_folder(folder());
    }
    stopped_.set();
}

void PodWorker::stop(uint64_t grace_ms) {
    is_stopping_ = true;
    tasks_.spawn(stop_now(grace_ms));
}

void PodWorker::begin_deletion(const client::Object &deleted) {
    if (!std::exchange(is_stopping_, true)) {
        const JsonView grace_s = deleted["metadata"]["deletionGracePeriodSeconds"];
        tasks_.spawn(delete_gracefully(grace_s.number(limits::pod_termination_grace_s)));
    }
}

async::Task<void> PodWorker::delete_gracefully(int64_t grace_s) {
    for (const auto &container : containers_) {
        if (container->run() != nullptr) {
            tell("spec.containers{" + container->name() + "}", events::Killing, container->name());
        }
    }
    co_await stop_now(uint64_t(std::max<int64_t>(grace_s, 0)) * 1000);
    // The control plane copies only the saved state that a Node lists when it places the next pod.
    constexpr uint32_t listing_wait_ms = 5000, listing_poll_ms = 50;
    const SavedStates *states = node_.surroundings.saved_states();
    const uint64_t until_ms = node_.loop.now_ms() + listing_wait_ms;
    while (states != nullptr && !states->is_reported && node_.loop.now_ms() < until_ms) {
        co_await node_.loop.sleep(listing_poll_ms);
    }
    co_await remove_object();
}

async::Task<client::Answer> PodWorker::request_removal(client::Api &api, const client::Object &pod) {
    return api.tell("DELETE", client::path_of("v1", pod.namespace_(), "pods", pod.name()), client::json_type,
                    R"({"gracePeriodSeconds":0,"preconditions":{"uid":")" + pod.uid() + R"("}})");
}

async::Task<void> PodWorker::remove_object() {
    uint32_t pause_ms = pod_retry_first_ms;
    while (true) {
        is_removing = true;
        const client::Answer answer = co_await request_removal(node_.api, *pod_);
        is_removing = false;
        if (answer.ok() || is_gone(answer) || answer.is(409)) {
            is_removed_ = true;
            co_return;
        }
        co_await node_.loop.sleep(pause_ms);
        pause_ms = std::min(2 * pause_ms, pod_retry_most_ms);
    }
}

async::Task<std::string> PodWorker::keep() {
    silence();
    const auto cannot = [this](const std::string &part, std::string_view why) {
        std::string line("cannot save pod ");
        line += space_ + "/" + name_ + part + ", so it will restart without state: ";
        line += why;
        return line + "\n";
    };
    if (hold) {
        // Without the note the next life would go on with a pod that has moved.
        if (const Error error = note_hold()) {
            co_return cannot("", error.text());
        }
    }
    // A start may be on its way to the API server. If it has arrived, only this node has the pod's state.
    const auto wait = [](async::Signal &clean) -> async::Task<void> { co_await clean.wait(); };
    co_await async::within(node_.loop, last_write_ms, wait(clean_));
    co_await node_.loop.turn_of_others();
    std::string lost;
    for (const auto &container : containers_) {
        const std::string why = co_await container->keep();
        if (!why.empty()) {
            lost += cannot(", container " + container->name(), why);
        }
    }
    co_return lost;
}

bool PodWorker::goes_on_elsewhere() const {
    const JsonView owner = *(*pod_)["metadata"]["ownerReferences"].begin();
    const bool runs = containers_.size() == 1 && run() != nullptr && run()->has_begun() &&
                      !run()->has_ended() && run()->entry_point().empty();
    return runs && comes_back() && !hold && !is_stopping() && !owner["kind"].is("DaemonSet");
}

async::Task<bool> PodWorker::hand_in() {
    const std::shared_ptr<Run> kept = containers_.front()->kept_run();
    const bool is_frozen =
        co_await kept->freeze(Run::move, limits::pod_freeze_timeout_ms, Run::Urgency::last_chance);
    if (!is_frozen) {
        co_return true;
    }
    refresh();
    const uint64_t began_ms = node_.loop.now_ms();
    // A pod that is saved writes no more by itself.
    const auto written = co_await async::within(node_.loop, limits::node_response_ms, send_status());
    if (written) { // the control plane takes several steps, each about as slow as that write
        constexpr uint64_t steps = 6;
        const uint64_t step_ms = written == Written::yes ? node_.loop.now_ms() - began_ms : 0;
        co_await async::wait_for(node_.loop, handed_in_, limits::last_checkpoint_ms + steps * step_ms);
    }
    co_await async::within(node_.loop, limits::snapshot_read_stall_ms, turn.take()); // a transfer in progress
    co_return handed_in_.is_set() || written.value_or(Written::again) != Written::again;
}

} // namespace kube32::kubelet
