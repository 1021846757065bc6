// Events about pods and the node.
#include "events.hpp"

#include "log.hpp"
#include "words.hpp"

#include "kube32/base/memory.hpp"
#include "kube32/formats/sha256.hpp"
#include "kube32/formats/strings.hpp"
#include "kube32/generated/messages.hpp"
#include "kube32/generated/names.hpp"
#include "kube32/json/text.hpp"
#include "kube32/platform/system.hpp"

#include <algorithm>
#include <charconv>

namespace kube32::kubelet {

namespace {

constexpr size_t most_waiting = 32;
constexpr size_t most_waiting_if_short = 4; // of heap
constexpr size_t event_bytes = 256;         // about, while it waits
constexpr size_t most_remembered = 32;
constexpr int tries = 3;
constexpr uint32_t event_retry_ms = 500;
constexpr uint32_t event_look_ms = 20;
constexpr uint64_t similar_ms = 600000;

std::string event_name(std::string_view object, uint64_t suffix) {
    std::array<char, 32> number{};
    std::to_chars(number.data(), &number.back(), suffix, 16);
    return std::string(object.substr(0, 230)) + '.' + number.data();
}

} // namespace

Events::Events(async::Loop &loop, client::Api &api, std::string node)
    : loop_(loop), api_(api), node_(std::move(node)), tasks_(loop) {
    written_.reserve(most_remembered);
    similar_.reserve(most_remembered);
}

uint64_t Events::id_of(const std::string &text) {
    Sha256 hash;
    hash.update(as_bytes(text));
    const Digest digest = hash.finish().value_or(Digest{});
    return load_le<uint64_t>(digest.data());
}

client::ObjectPtr Events::own_node() const {
    JsonText text;
    text.json.begin_object();
    text.put("kind", "Node");
    text.begin("metadata");
    text.put("name", node_);
    text.put("uid", node_); // as every kubelet says it
    text.json.end_object();
    text.json.end_object();
    return client::Object::read(text.take());
}

void Events::add(const client::Object &about, std::string part, std::string_view reason,
                 std::string_view type, std::string message) {
    if (waiting_.size() >= (memory::has_free(memory::Work::grows, most_waiting * event_bytes)
                                ? most_waiting
                                : most_waiting_if_short)) {
        return;
    }
    const std::string space = about.namespace_(), uid = about.uid();
    std::string subject = uid;
    for (const std::string_view word : {std::string_view(part), reason, type}) {
        subject += '\n';
        subject += word;
    }
    subject += '\n';
    const bool is_combined = is_one_of_many(subject, message);
    Event event{{}, reason, type, id_of(is_combined ? subject : subject + message), platform::unix_us()};
    // Objects in a list have no kind, and the Events of those without a namespace are in "default".
    for (const std::string &line : {about["kind"].text("Pod"), space.empty() ? "default" : space,
                                    about.name(), uid, about["metadata"]["resourceVersion"].text(), part}) {
        event.lines.append(line).append("\n");
    }
    event.lines += is_combined ? words(text::events_combined::message, message) : message;
    std::string(event.lines).swap(event.lines); // without exceptions, shrink_to_fit does nothing
    last_key_ = event.key;
    waiting_.push_back(std::move(event));
    if (!is_writing_) {
        is_writing_ = true;
        tasks_.spawn(write());
    }
}

bool Events::is_one_of_many(const std::string &subject, const std::string &message) {
    const uint64_t now = loop_.now_ms();
    const auto subject_id = uint32_t(id_of(subject));
    auto known = std::find_if(similar_.begin(), similar_.end(),
                              [&](const Similar &entry) { return entry.subject == subject_id; });
    if (known == similar_.end() || now - known->since_ms > similar_ms) {
        if (known != similar_.end()) {
            similar_.erase(known);
        } else if (similar_.size() >= most_remembered) {
            similar_.erase(similar_.begin());
        }
        similar_.push_back({now, subject_id});
        known = similar_.end() - 1;
    }
    const auto id = uint32_t(id_of(message));
    const auto end = known->messages.begin() + known->count;
    if (std::find(known->messages.begin(), end, id) != end) {
        return false;
    }
    if (known->count >= most_similar) {
        return true;
    }
    known->messages[known->count++] = id;
    return false;
}

async::Task<void> Events::write() {
    while (!waiting_.empty()) {
        const Event event = std::move(waiting_.front());
        waiting_.pop_front();
        for (int left = tries; left > 0; left--) {
            async::Slot slot(api_.writers, false);
            co_await api_.turn_of(slot);
            const client::Answer answer = co_await write_one(event);
            slot.release();
            if (answer.ok() || answer.is_final()) {
                break;
            }
            co_await loop_.sleep(std::max(event_retry_ms, answer.retry_after_ms));
        }
    }
    is_writing_ = false;
}

async::Task<void> Events::written() {
    while (is_writing_) {
        co_await loop_.sleep(event_look_ms);
    }
}

async::Task<bool> Events::confirm_last() {
    const auto is_it = [key = last_key_](const Written &entry) { return entry.key == key; };
    while (std::none_of(written_.begin(), written_.end(), is_it)) {
        if (!is_writing_) {
            co_return false;
        }
        co_await loop_.sleep(event_look_ms);
    }
    co_return true;
}

async::Task<client::Answer> Events::write_one(const Event &event) {
    std::string_view message = event.lines;
    const std::string_view kind = consume_until(message, '\n'), space = consume_until(message, '\n');
    const std::string_view name = consume_until(message, '\n'), uid = consume_until(message, '\n');
    const std::string_view version = consume_until(message, '\n'), part = consume_until(message, '\n');
    const std::string time = time_text(event.unix_us, false);
    const auto known = std::find_if(written_.begin(), written_.end(),
                                    [&](const Written &entry) { return entry.key == event.key; });
    if (known != written_.end()) {
        Written again = *known;
        written_.erase(known);
        again.count++;
        JsonText patch;
        patch.json.begin_object();
        patch.json.name("count");
        patch.json.number(again.count);
        patch.put("message", message);
        patch.put("lastTimestamp", time);
        patch.json.end_object();
        const std::string path = client::path_of("v1", space, "events", event_name(name, again.suffix));
        client::Answer answer = co_await api_.tell("PATCH", path, client::patch_type, patch.take());
        if (!answer.is(404)) {
            again.count -= answer.ok() ? 0 : 1;
            written_.push_back(again);
            co_return answer;
        }
    }
    const uint64_t suffix = platform::unix_us() * 1000 + serial_++ % 1000;
    JsonText whole;
    whole.json.begin_object();
    whole.put("apiVersion", "v1");
    whole.put("kind", "Event");
    whole.begin("metadata");
    whole.put("name", event_name(name, suffix));
    whole.put("namespace", space);
    whole.json.end_object();
    whole.begin("involvedObject");
    whole.put("apiVersion", "v1");
    whole.put("kind", kind);
    if (kind == "Pod") {
        whole.put("namespace", space);
    }
    whole.put("name", name);
    whole.put("uid", uid);
    whole.put("resourceVersion", version);
    if (!part.empty()) {
        whole.put("fieldPath", part);
    }
    whole.json.end_object();
    whole.put("reason", event.reason);
    whole.put("message", message);
    whole.put("type", event.type);
    whole.begin("source");
    whole.put("component", names::event_component_kubelet);
    whole.put("host", node_);
    whole.json.end_object();
    whole.put("reportingComponent", names::event_component_kubelet);
    whole.put("reportingInstance", node_);
    whole.put("firstTimestamp", time);
    whole.put("lastTimestamp", time);
    whole.json.name("count");
    whole.json.number(uint64_t(1));
    whole.json.end_object();
    client::Answer answer = co_await api_.tell("POST", client::path_of("v1", space, "events", ""),
                                               client::json_type, whole.take());
    if (answer.ok()) {
        if (written_.size() >= most_remembered) {
            written_.erase(written_.begin());
        }
        written_.push_back({event.key, suffix});
    }
    co_return answer;
}

} // namespace kube32::kubelet
