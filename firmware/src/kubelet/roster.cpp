// Which pods start, stay and go.
#include "roster.hpp"

#include "saving_space.hpp"
#include "words.hpp"

#include "kube32/async/wait_for.hpp"
#include "kube32/base/memory.hpp"
#include "kube32/base/node_log.hpp"
#include "kube32/generated/messages.hpp"
#include "kube32/platform/files.hpp"
#include "kube32/platform/system.hpp"

#include <algorithm>

namespace kube32::kubelet {

namespace {

constexpr uint32_t replacement_look_ms = 100;
constexpr int handover_tries = 50;

std::string selector(std::string_view node) {
    return "/api/v1/pods?fieldSelector=spec.nodeName%3D" + net::escaped(node);
}

} // namespace

Roster::Roster(Node &node, Registry &registry)
    : known(node.loop), has_left(node.loop), node_(node), registry_(registry),
      watch_(node.loop, node.api, selector(node.facts.name), *this), tasks_(node.loop), watching_(node.loop) {
}

void Roster::expect_containers(size_t more) const {
    if (memory::pod_pool_bytes() == 0) {
        return;
    }
    for (const PodPtr &pod : registry_.all()) {
        more += pod->is_finished() || pod->waits_for_memory() ? 0 : pod->containers().size();
    }
    memory::expect_containers(more + size_t(object_charge() / limits::pod_pool_overhead_bytes));
}

// One object at a time is received, and is then held twice more: as text, and parsed.
uint64_t Roster::object_charge() const {
    uint64_t at_rest = 0;
    uint64_t largest = 0;
    for (const PodPtr &pod : registry_.all()) {
        const uint64_t excess =
            std::max(pod->pod()->text_bytes(), memory::ordinary_text_bytes) - memory::ordinary_text_bytes;
        at_rest += excess;
        largest = std::max(largest, excess);
    }
    return std::max<uint64_t>(at_rest + 2 * largest, limits::node_object_bytes) - limits::node_object_bytes;
}

PodPtr Roster::make_pod(const client::ObjectPtr &object) const {
    expect_containers(1);
    return memory::as_records([&] { return std::make_shared<PodWorker>(node_, object); });
}

void Roster::resume() {
    if (std::exchange(has_resumed_, true)) {
        return;
    }
    for (const client::ObjectPtr &object : PodWorker::resumable_in(node_.folder, node_.facts.name)) {
        if (registry_.find(object->namespace_(), object->name()) != nullptr) {
            registry_.has_resumed = true;
            continue;
        }
        const PodPtr pod = make_pod(object);
        pod->was_saved = pod->is_resumable();
        if (pod->was_saved || pod->starts_from_spec()) {
            registry_.has_resumed = true;
            put_offline(pod);
            pod->start();
        }
    }
}

void Roster::put_offline(const PodPtr &pod) {
    if (node_.facts.ip.empty()) { // without a network, the pod sees the node's last address
        node_.facts.ip = (*pod->pod())["status"]["hostIP"].text();
    }
    pod->is_resumed_offline = true;
    registry_.put(pod);
}

void Roster::begin() {
    watching_.spawn(watch_.run());
    tasks_.spawn(look_at_held());
    tasks_.spawn(resume_unless_listed());
}

// A control plane that stalls right after the join must not keep the node's outputs and rules from starting.
async::Task<void> Roster::resume_unless_listed() {
    const bool is_listed = co_await async::wait_for(node_.loop, known, limits::node_offline_start_ms);
    if (!is_listed && !node_.is_safe_boot && !is_keeping_ && registry_.all().empty()) {
        resume();
    }
}

void Roster::renew() {
    watching_.close();
    watching_.spawn(watch_.run());
    look_at_all();
}

async::Task<std::string> Roster::keep() {
    is_keeping_ = true;
    for (const PodPtr &pod : registry_.all()) {
        pod->silence();
    }
    std::string lost;
    for (const PodPtr &pod : in_saving_order(registry_)) {
        if (!pod->is_stopping()) {
            const std::string lines = co_await pod->keep();
            lost += lines;
        }
    }
    co_return lost;
}

uint64_t Roster::promised_bytes(Container::Precedence above) const {
    uint64_t sum = 0;
    for (const PodPtr &pod : registry_.all()) {
        sum += pod->promised_bytes(above);
    }
    return sum;
}

bool Roster::has_free_slot() const {
    return uint32_t(std::ranges::count_if(registry_.all(), &PodWorker::holds_slot)) < node_.max_pods;
}

bool Roster::is_translating() const {
    return std::ranges::any_of(registry_.all(), [](const PodPtr &pod) {
        return std::ranges::any_of(pod->containers(), &Container::is_translating);
    });
}

// --- pods come and go

void Roster::changed(const client::ObjectPtr &before, const client::ObjectPtr &now) {
    const client::ObjectPtr &any = now != nullptr ? now : before;
    const PodPtr pod = registry_.find(any->namespace_(), any->name());
    if (pod != nullptr && any->version() < pod->returned_version) {
        return; // about a predecessor
    }
    if (pod != nullptr && (now == nullptr || now->uid() != pod->uid())) {
        if (pod->was_saved && !known.is_set()) {
            tell_discarded(pod->space() + "/" + pod->name());
        }
        leave(pod);
    }
    if (now == nullptr) {
        return;
    }
    const PodPtr current = registry_.find(any->namespace_(), any->name());
    if (current == nullptr) {
        adopt(now);
    } else if (current->uid() == now->uid()) {
        current->returned_version = 0;
        const bool is_rolled_back = watch_.version() == 0 && now->version() < current->pod()->version();
        if (is_rolled_back) {
            current->relisted(now);
        } else {
            current->update(now);
        }
    }
}

// A control plane that lost power may have forgotten the last status writes.
void Roster::listed() {
    for (const PodPtr &pod : registry_.all()) {
        if (watch_.version() < pod->returned_version || watch_.is_unread(pod->uid())) {
            continue;
        }
        const client::ObjectPtr object = watch_.find(pod->space(), pod->name());
        if (object != nullptr && object->uid() == pod->uid()) {
            pod->relisted(object);
        } else if (std::exchange(pod->returned_version, 0) != 0) { // `changed` may have skipped this
            changed(client::ObjectPtr(pod->pod()), object);
        }
    }
    if (!known.is_set()) {
        registry_.is_listed = true;
        known.set();
        sort_leftovers();
    }
}

void Roster::tell_discarded(std::string_view pod) const {
    node_log::print(words(text::statuses::state_discarded, pod, node_.facts.name));
}

// What an earlier life of this node left on disk: copies that it holds for others, and what belongs to
// nobody.
void Roster::sort_leftovers() {
    const std::string folder = node_.folder + "/pods/";
    std::set<std::string> uids;
    for (const PodPtr &pod : registry_.all()) {
        uids.insert(pod->uid());
        const bool is_listed =
            watch_.find(pod->space(), pod->name()) != nullptr || watch_.is_unread(pod->uid());
        if (pod->is_resumed_offline && !is_listed) {
            if (pod->was_saved) {
                tell_discarded(pod->space() + "/" + pod->name());
            }
            leave(pod);
        }
    }
    for (const platform::FolderEntry &entry : platform::folder_entries(folder)) {
        if (uids.count(entry.name) != 0 || watch_.is_unread(entry.name)) {
            continue;
        }
        const client::ObjectPtr held = PodWorker::held_in(folder + entry.name);
        if (held != nullptr && registry_.find(held->namespace_(), held->name()) == nullptr) {
            const PodPtr pod = make_pod(held);
            pod->is_away = true;
            registry_.put(pod);
            continue;
        }
        const auto files = platform::folder_entries(folder + entry.name);
        if (std::any_of(files.begin(), files.end(),
                        [](const auto &file) { return file.name.ends_with(".k32s"); })) {
            const client::ObjectPtr saved = PodWorker::resumable_at(folder + entry.name);
            tell_discarded(saved != nullptr ? saved->namespace_() + "/" + saved->name() : entry.name);
        }
        platform::remove_folder(folder + entry.name);
    }
}

void Roster::adopt(const client::ObjectPtr &object) {
    if (is_keeping_) {
        return;
    }
    const PodPtr pod = make_pod(object);
    memory::as_records([&] { registry_.put(pod); });
    tasks_.spawn(start(pod));
}

// Never two of one name at once, and none before all are listed: those that have run get their memory first.
async::Task<void> Roster::start(PodPtr pod) {
    co_await known.wait();
    while (const PodPtr earlier = leaving(*pod)) {
        co_await earlier->stopped().wait();
    }
    if (pod->is_stopping()) { // it was deleted meanwhile
        co_return;
    }
    pod->start();
    if ((*pod->pod())["metadata"]["deletionTimestamp"]) {
        pod->update(pod->pod());
    }
}

PodPtr Roster::leaving(const PodWorker &pod) const {
    const auto found = std::find_if(leaving_.begin(), leaving_.end(), [&](const PodPtr &earlier) {
        return earlier->space() == pod.space() && earlier->name() == pod.name() &&
               !earlier->stopped().is_set();
    });
    return found == leaving_.end() ? nullptr : *found;
}

// A pod is gone or bound elsewhere. What is held for a Checkpoint stays until a look says that it may go.
void Roster::leave(const PodPtr &pod) {
    if (pod->hold && !pod->is_stopping()) {
        pod->is_away = true;
        tasks_.spawn(hand_over(pod));
        tasks_.spawn(look_once(pod));
    } else {
        tasks_.spawn(retire(pod));
    }
}

// Events that came too late for a moving pod's snapshot go to the node where it goes on, each at most once.
async::Task<void> Roster::hand_over(PodPtr pod) {
    if ((*pod->pod())["metadata"]["deletionTimestamp"]) {
        co_return;
    }
    const std::vector<Event> late = pod->take_late_events();
    for (const Event &event : late) {
        const std::string path = client::path_of("kube32.io/v1", pod->space(), "topics", event.topic) +
                                 "?pod=" + net::escaped(pod->name());
        for (int tries = 0; tries < handover_tries; tries++) {
            if (!pod->is_away) {
                co_return; // it has come back, and has them
            }
            const client::Answer answer =
                co_await node_.api.ask("POST", path, "application/octet-stream", event.payload);
            if (answer.is(404)) {
                co_return; // it was deleted
            }
            const bool is_taken =
                answer.ok() && answer.object != nullptr && !(*answer.object)["delivered"].is("0");
            if (is_taken || answer.is(504)) { // 504: perhaps. Twice would be worse than not at all
                break;
            }
            co_await node_.loop.sleep(replacement_look_ms); // nobody knows the replacement yet
        }
    }
}

async::Task<void> Roster::retire(PodPtr pod) {
    pod->is_away = true;
    tasks_.spawn(hand_over(pod));
    registry_.drop(pod);
    leaving_.insert(pod);
    if (!pod->stopped()
             .is_set()) { // also one that has given up, or is past its deadline: nobody ended it yet
        pod->stop(0);
    }
    co_await pod->stopped().wait();
    // The watch may report the deletion before the response arrives, and a cancelled request loses its
    // connection.
    for (int tries = 0; pod->is_removing && tries < 50; tries++) {
        co_await node_.loop.sleep(20);
    }
    co_await node_.loop.turn_of_others(); // its own tasks end first
    node_.tokens.forget(pod->uid());
    leaving_.erase(pod);
    has_left.set();
}

async::Task<void> Roster::look_once(PodPtr pod) {
    const async::Turn::Taken turn = co_await pod->turn.take();
    if (!pod->hold || registry_.find(pod->space(), pod->name()) != pod) {
        co_return;
    }
    const PodWorker::Look found = co_await pod->look();
    if (found == PodWorker::Look::dropped) {
        drop_held(pod);
    }
}

void Roster::drop_held(const PodPtr &pod) {
    pod->hold.reset();
    disown(pod);
}

async::Task<void> Roster::look_at_held() {
    while (true) {
        co_await node_.loop.sleep(node_.loop.until_beat(limits::pod_held_look_ms));
        look_at_all();
    }
}

void Roster::look_at_all() {
    for (const PodPtr &pod : registry_.all()) {
        if (pod->hold) {
            tasks_.spawn(look_once(pod));
        }
    }
}

// It is somebody else's, or gone. If there is another pod of its name here, that starts.
void Roster::disown(const PodPtr &pod) {
    if (registry_.find(pod->space(), pod->name()) != pod) {
        return;
    }
    tasks_.spawn(retire(pod));
    adopt_other(*pod);
}

// The watch may not have told yet that the pod itself is no longer here.
void Roster::adopt_other(const PodWorker &pod) {
    const client::ObjectPtr now = watch_.find(pod.space(), pod.name());
    if (now != nullptr && now->uid() != pod.uid()) {
        adopt(now);
    }
}

} // namespace kube32::kubelet
