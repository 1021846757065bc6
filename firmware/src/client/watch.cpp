// Lists and watches.
#include "kube32/client/watch.hpp"
#include "kube32/base/memory.hpp"
#include "kube32/base/node_log.hpp"
#include "kube32/base/pod_pool.hpp"

#include "kube32/generated/limits.hpp"
#include "kube32/platform/files.hpp"

#include <algorithm>
#include <array>

namespace kube32::client {

namespace {

constexpr uint32_t watch_retry_ms = 1000;
constexpr uint32_t watch_retry_max_ms = 8000;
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

async::Task<void> Watch::run() {
    while (true) {
        co_await follow();
        std::string().swap(pending_);
        co_await loop_.sleep(std::max(watch_retry_ms, back_off_ms_));
    }
}

// What has not come is no longer there.
void Watch::end_list() {
    std::vector<Key> gone;
    for (const auto &[key, object] : objects_) {
        if (listed_.count(key) == 0) {
            gone.push_back(key);
        }
    }
    listed_.clear();
    back_off_ms_ = 0;
    for (const Key &key : gone) {
        drop(key);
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

void Watch::drop(const Key &key) {
    const auto found = objects_.find(key);
    if (found != objects_.end()) {
        const ObjectPtr before = found->second;
        objects_.erase(found);
        watcher_.changed(before, nullptr);
    }
}

// Until the connection breaks, the server says that it no longer knows the revision, or memory is short.
async::Task<void> Watch::follow() {
    while (true) {
        const std::string from = version_.empty()
                                     ? "&sendInitialEvents=true&resourceVersionMatch=NotOlderThan"
                                     : "&resourceVersion=" + version_;
        auto response = co_await async::within(
            loop_, silence_ms, api_.open("GET", query("watch=true&allowWatchBookmarks=true" + from)));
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
        ManagedFieldsFilter filter(1);
        std::string line;
        while (true) {
            const auto came = co_await async::within(loop_, silence_ms, next_line(**response, filter, line));
            if (!came) {
                co_return;
            }
            if (!*came) {
                break; // its time was over
            }
            if (!take(std::move(line))) {
                co_return;
            }
        }
        if (version_.empty()) {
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
        reserve_for_large_object(pending_, size_t(got));
        // A refusal costs the connection, and a list of all pods.
        const bool has_room = co_await wait_for_room(loop_, pending_, size_t(got));
        if (!has_room) {
            // Resuming would replay this event even after its object is gone, so the next attempt lists.
            version_.clear();
            if (back_off_ms_ == 0) {
                node_log::print("a watched Pod object does not fit in memory; retrying with back-off");
            }
            back_off_ms_ = std::clamp(2 * back_off_ms_, watch_retry_ms, watch_retry_max_ms);
            co_return false;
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

// Whether the watch goes on.
bool Watch::take(std::string line) {
    std::string type;
    const ObjectPtr object = unwrap(line, type) ? Object::read(std::move(line), Object::Owner::pod) : nullptr;
    if (object == nullptr || type == "ERROR") {
        version_.clear();
        return false;
    }
    const std::string version = (*object)["metadata"]["resourceVersion"].text();
    const bool is_list = version_.empty();
    if (type == "BOOKMARK") {
        const bool ends_list = object->annotation("k8s.io/initial-events-end") == "true";
        version_ = is_list && !ends_list ? "" : version;
        if (is_list && ends_list) {
            end_list();
        }
        return true;
    }
    version_ = is_list ? "" : version;
    const Key key{object->namespace_(), object->name()};
    if (type == "DELETED") {
        listed_.erase(key);
        drop(key);
    } else {
        if (is_list) {
            listed_.insert(key);
        }
        put(object);
    }
    return true;
}

} // namespace kube32::client
