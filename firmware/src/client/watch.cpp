// Lists and watches.
#include "kube32/client/watch.hpp"

#include "../net/work_ticket.hpp"

#include "kube32/base/memory.hpp"
#include "kube32/base/node_log.hpp"
#include "kube32/base/pod_pool.hpp"
#include "kube32/base/time.hpp"

#include "kube32/generated/limits.hpp"
#include "kube32/platform/files.hpp"
#include "kube32/platform/steady_cluster.hpp"

#include <algorithm>
#include <array>
#include <utility>

namespace kube32::client {

namespace {

constexpr uint32_t watch_retry_ms = 1000;
constexpr uint32_t watch_retry_max_ms = 32000;
// A watch whose bookmark is this late is dead. Other requests may not notice: they can get a new connection.
constexpr uint64_t silence_ms = limits::watch_bookmark_ms + 10000;

} // namespace

std::string Watch::query(std::string_view more) const {
    std::string path = path_;
    path += path.find('?') == path.npos ? '?' : '&';
    path += more;
    return path;
}

ObjectPtr Watch::find(const std::string &space, const std::string &name) const {
    const auto found = objects_.find({space, name});
    return found == objects_.end() ? nullptr : found->second;
}

uint64_t Watch::version() const {
    return std::strtoull(version_.c_str(), nullptr, 10);
}

void Watch::share(const ObjectPtr &object) {
    const auto found = objects_.find({object->namespace_(), object->name()});
    if (found != objects_.end() && found->second->uid() == object->uid()) {
        found->second = object;
    }
}

bool Watch::is_unread(std::string_view uid) const {
    return std::ranges::any_of(unread_, [uid](const auto &entry) { return entry.second->uid() == uid; });
}

void Watch::back_off() {
    if (back_off_ms_ == 0) {
        node_log::print("a watched Pod object does not fit in memory; retrying with back-off");
    }
    back_off_ms_ = std::clamp(2 * back_off_ms_, watch_retry_ms, watch_retry_max_ms);
    relist_at_ms_ = loop_.now_ms() + back_off_ms_;
}

async::Task<void> Watch::run() {
    while (true) {
        co_await follow();
        std::string().swap(pending_);
        const bool has_lost_event = std::exchange(oversized_, std::nullopt) && unread_.empty();
        if (has_lost_event) {
            back_off();
        }
        if (has_lost_event || !unread_.empty()) {
            version_.clear(); // only a list brings those objects again
        }
        co_await loop_.sleep(has_lost_event ? back_off_ms_ : watch_retry_ms);
    }
}

// What has not come is no longer there.
void Watch::end_list() {
    std::vector<Key> gone;
    for (const auto *known : {&objects_, &unread_}) {
        for (const auto &[key, object] : *known) {
            if (listed_.count(key) == 0) {
                gone.push_back(key);
            }
        }
    }
    listed_.clear();
    for (const Key &key : gone) {
        drop(key);
    }
    if (unread_.empty()) {
        back_off_ms_ = 0;
    } else {
        back_off();
    }
    watcher_.listed();
}

void Watch::put(const ObjectPtr &object) {
    ObjectPtr &known = objects_[{object->namespace_(), object->name()}];
    const ObjectPtr before = known;
    if (before == nullptr || before->version() != object->version()) {
        known = object;
        watcher_.changed(before, object);
    }
}

void Watch::put_unread(const Key &key, const ObjectPtr &summary, size_t bytes) {
    const ObjectPtr known = find(key.first, key.second);
    if (known != nullptr && known->uid() != summary->uid()) {
        drop(key);
    } else if (known != nullptr && known->version() == summary->version()) {
        unread_.erase(key);
        return;
    }
    const bool is_list = version_.empty();
    const bool was_unread = is_unread(summary->uid());
    if (!is_list && !was_unread) {
        back_off_ms_ = 0;
        back_off();
    }
    unread_[key] = summary;
    watcher_.unread(summary, bytes, is_list && was_unread);
}

void Watch::drop(const Key &key) {
    ObjectPtr before;
    for (auto *known : {&objects_, &unread_}) {
        if (const auto found = known->find(key); found != known->end()) {
            before = found->second;
            known->erase(found);
        }
    }
    if (before != nullptr) {
        watcher_.changed(before, nullptr);
    }
}

// Until the connection breaks, the server says that it no longer knows the revision, or a list is due.
async::Task<void> Watch::follow() {
    while (true) {
        const std::string from = version_.empty()
                                     ? "&sendInitialEvents=true&resourceVersionMatch=NotOlderThan"
                                     : "&resourceVersion=" + version_;
        auto opening =
            api_.open("GET", query("watch=true&allowWatchBookmarks=true" + from), {}, {}, Api::Lane::watch);
        auto response = co_await async::within(loop_, silence_ms, std::move(opening));
        if (!response || !*response) {
            co_return;
        }
        const uint32_t status = (*response)->head.status;
        if (status != 200) {
            version_ = status == 429 || status >= 500 ? version_ : std::string();
            co_return;
        }
        listed_.clear();
        std::string().swap(pending_);
        oversized_.reset();
        ManagedFieldsFilter filter(1);
        std::string line;
        while (true) {
            const bool must_relist = !unread_.empty() && !version_.empty();
            const uint64_t wait_ms = must_relist ? time_between(loop_.now_ms(), relist_at_ms_)
                                                 : platform::tolerated_silence(silence_ms);
            const auto came = co_await async::within(loop_, wait_ms, next_line(**response, filter, line));
            if (!came) {
                co_return;
            }
            if (!*came) {
                break; // its time was over
            }
            if (!take(std::move(line))) {
                version_.clear();
                co_return;
            }
        }
        if (version_.empty() || oversized_) {
            co_return;
        }
    }
}

// A pod with code in an annotation is larger than an ordinary object. Growing in steps would split the heap's
// largest free block, until the last step no longer fits.
static void reserve_for_large_object(std::string &text, size_t more) {
    constexpr size_t capacity = 2 * memory::ordinary_text_bytes;
    if (text.size() + more > std::max(text.capacity(), memory::ordinary_text_bytes) &&
        text.capacity() < capacity && memory::has_free(memory::Work::queues, capacity) &&
        memory::has_block_anywhere(capacity + 1)) {
        std::string larger;
        larger.reserve(capacity);
        text.swap(larger += text);
    }
}

async::Task<bool> Watch::next_line(net::Response &response, ManagedFieldsFilter &filter, std::string &line) {
    std::array<uint8_t, 512> piece;
    bool has_line = true; // perhaps
    net::WorkTicket ticket;
    bool has_ticket = false;
    while (true) {
        const size_t end = has_line ? pending_.find('\n') : pending_.npos;
        if (end != pending_.npos) {
            std::string rest = pending_.substr(end + 1);
            pending_.resize(end);
            line = std::exchange(pending_, std::move(rest));
            co_return true;
        }
        const int32_t got = co_await response.read(piece);
        if (got <= 0) {
            co_return false;
        }
        // An event is urgent, because its frames hold memory while it waits.
        if (!std::exchange(has_ticket, true) &&
            !ticket.take(loop_, net::WorkTicket::request_bytes, net::WorkTicket::Priority::urgent)) {
            co_await ticket.wait(loop_);
        }
        if (!oversized_) {
            reserve_for_large_object(pending_, size_t(got));
            const bool has_room = co_await wait_for_room(loop_, pending_, size_t(got));
            if (!has_room) {
                oversized_.emplace();
            }
        }
        if (oversized_) {
            oversized_->append(pending_);
            std::string().swap(pending_);
        }
        const Bytes bytes = std::span(piece).first(size_t(got));
        has_line = as_text(bytes).find('\n') != std::string_view::npos;
        filter.append(bytes, pending_);
    }
}

// {"type":"ADDED","object":{...}}: what stands around the object is cut off where it lies. False: not as
// servers write it.
bool Watch::unwrap(std::string &line, std::string &type) {
    constexpr std::string_view before = R"({"type":")";
    constexpr std::string_view between = R"(","object":)";
    const size_t end = line.find('"', before.size());
    if (line.compare(0, before.size(), before) != 0 || end == line.npos ||
        line.compare(end, between.size(), between) != 0 || line.back() != '}') {
        return false;
    }
    type = line.substr(before.size(), end - before.size());
    line.pop_back();
    line.erase(0, end + between.size());
    return true;
}

// False: the watch must list again.
bool Watch::take(std::string line) {
    if (oversized_) {
        oversized_->append(line);
        return take_summary(*std::exchange(oversized_, std::nullopt));
    }
    EventSummary fallback;
    if (line.size() > memory::ordinary_text_bytes) { // parsing it may fail for lack of memory
        fallback.append(line);
    }
    std::string type;
    // After a boot, each listed pod soon gets a longer status. In the pool, its first object would leave a
    // gap between other records that no later version fits.
    const bool is_list = version_.empty();
    const bool stays_in_heap =
        is_list && memory::has_free(memory::Work::grows, limits::tls_handshake_bytes + line.size());
    const auto owner = stays_in_heap ? Object::Owner::node : Object::Owner::pod;
    const ObjectPtr object = unwrap(line, type) ? Object::read(std::move(line), owner) : nullptr;
    if (object == nullptr || type == "ERROR") {
        return take_summary(fallback);
    }
    apply(type, object, 0);
    return true;
}

bool Watch::take_summary(const EventSummary &event) {
    std::string text = event.text();
    std::string type;
    const ObjectPtr summary = unwrap(text, type) ? Object::read(std::move(text)) : nullptr;
    if (summary == nullptr || summary->uid().empty()) { // a bookmark or an error has none
        return false;
    }
    apply(type, summary, event.event_bytes());
    return true;
}

// With `unread_bytes`, the object is the summary of one of that size.
void Watch::apply(const std::string &type, const ObjectPtr &object, size_t unread_bytes) {
    const std::string version = (*object)["metadata"]["resourceVersion"].text();
    const bool is_list = version_.empty();
    if (type == "BOOKMARK") {
        const bool ends_list = object->annotation("k8s.io/initial-events-end") == "true";
        version_ = is_list && !ends_list ? "" : version;
        if (is_list && ends_list) {
            end_list();
        }
        return;
    }
    version_ = is_list ? "" : version;
    const Key key{object->namespace_(), object->name()};
    if (type == "DELETED") {
        listed_.erase(key);
        drop(key);
        return;
    }
    if (is_list) {
        listed_.insert(key);
    }
    if (unread_bytes != 0) {
        put_unread(key, object, unread_bytes);
    } else {
        unread_.erase(key);
        put(object);
    }
}

} // namespace kube32::client
