// Server-Sent Events. Each viewer is the body of a response, with a backlog of its own.
#include "kube32/proxy/viewers.hpp"

#include "kube32/async/wait_for.hpp"
#include "kube32/base/memory.hpp"
#include "kube32/formats/event_streams.hpp"
#include "kube32/formats/strings.hpp"
#include "kube32/generated/limits.hpp"
#include "kube32/generated/messages_streams.hpp"
#include "kube32/generated/names.hpp"
#include "kube32/json/packed.hpp"

#include <algorithm>

namespace kube32::proxy {

namespace {

// The frames of a connection, and what TCP holds for it.
constexpr size_t viewer_heap_bytes = 8192;

std::string name_of(std::string_view payload) {
    PackedJson json;
    if (!payload.starts_with('{') || PackedJson::parse(payload, json)) {
        return {};
    }
    for (const std::string_view key : WordList("type t")) {
        const JsonView member = json.root()[key];
        const std::string name = member.text();
        if (!name.empty() && name.size() <= limits::event_stream_name_bytes &&
            member.json().starts_with('"') && std::ranges::none_of(name, is_control_char)) {
            return name;
        }
    }
    return {};
}

// Empty if memory is short.
std::string event_of(std::string_view payload) {
    constexpr std::string_view next_line = "\ndata: ";
    const auto is_break = [](char c) { return c == '\r' || c == '\n'; };
    const std::string name = name_of(payload);
    const size_t lines = size_t(std::ranges::count_if(payload, is_break)) + 3;
    std::string event;
    if (!memory::has_room_for(event, name.size() + payload.size() + lines * next_line.size())) {
        return event;
    }
    if (!name.empty()) {
        event.append("event: ").append(name).append("\n");
    }
    event.append(next_line.substr(1));
    char before = 0;
    for (const char c : payload) {
        if (!is_break(c)) {
            event += c;
        } else if (c == '\r' || before != '\r') {
            event.append(next_line);
        }
        before = c;
    }
    event.append("\n\n");
    return event;
}

} // namespace

class Viewers::Viewer final : public Body, public async::Waiter {
  public:
    Viewer(Viewers &owner, net::Exchange &exchange, FeedSource &source, Feed &&of)
        : feed(std::move(of)), owner_(owner), exchange_(exchange), source_(source), has_news_(owner.loop_) {
        source_.viewers++;
    }
    ~Viewer() override {
        source_.viewers--;
        owner_.changed_.set();
        if (!is_idle_) { // TCP would keep its unsent data in the heap for minutes
            exchange_.reset_on_close();
        }
    }

    async::Task<int32_t> read(MutableBytes into) override {
        if (backlog_.empty()) {
            std::string().swap(backlog_);
            is_idle_ = true;
            has_news_.clear();
            co_await has_news_.wait();
        }
        const size_t size = backlog_.copy(reinterpret_cast<char *>(into.data()), into.size());
        backlog_.erase(0, size);
        is_idle_ = size == 0;
        co_return int32_t(size);
    }

    // A viewer that cannot get an event is dropped, so that none misses one without noticing.
    void push(std::string_view text) {
        const size_t size = backlog_.size() + text.size();
        const bool is_behind = !is_idle_ && backlog_.size() > limits::viewer_backlog_bytes;
        // A long backlog must leave the heap to the API.
        const bool is_short = backlog_.size() <= memory::ordinary_text_bytes;
        const bool fits = memory::has_free(is_short ? memory::Work::queues : memory::Work::prefers, size);
        if (text.empty() || is_behind || !fits || !memory::has_room_for(backlog_, text.size())) {
            return end();
        }
        backlog_.append(text);
        has_news_.set();
    }

    void end() {
        leave();
        backlog_.clear();
        if (is_idle_) {
            has_news_.set();
        } else {
            exchange_.abort();
        }
    }

    bool is_outdated() const { return source_.feed_of(exchange_) != feed; }

    const Feed feed;
    size_t known_viewers = 0; // by its last presence event

  private:
    Viewers &owner_;
    net::Exchange &exchange_;
    FeedSource &source_;
    std::string backlog_;
    async::Signal has_news_;
    bool is_idle_ = false; // TCP has taken all that `read` has returned
};

template <class Look> void Viewers::each(Look look) {
    all_.each([&look](async::Waiter &entry) { look(static_cast<Viewer &>(entry)); });
}

// Of all namespaces for "".
size_t Viewers::count(std::string_view space) {
    size_t found = 0;
    each([&](const Viewer &viewer) { found += space.empty() || viewer.feed.space == space; });
    return found;
}

PodAnswer Viewers::open(net::Exchange &exchange, FeedSource &source, Feed feed) {
    if (limits::node_viewers == 0) {
        return in_words(503, text::streams::no_viewers.text);
    }
    if (count({}) >= limits::node_viewers) {
        static_cast<Viewer *>(all_.take())->end();
    } else if (!memory::has_free(memory::Work::grows, viewer_heap_bytes)) {
        return in_words(503, text::streams::no_memory.text);
    }
    auto viewer = std::make_unique<Viewer>(*this, exchange, source, std::move(feed));
    all_.add(*viewer);
    exchange.close_after();
    PodAnswer answer;
    answer.fate = Fate::answered;
    answer.status = 200;
    answer.headers.emplace_back("Content-Type", std::string_view("text/event-stream"));
    answer.headers.emplace_back("Cache-Control", std::string_view("no-cache"));
    answer.stall_ms = limits::viewer_stall_ms;
    answer.body = std::move(viewer);
    announce_at_ms_ = 0;
    changed_.set();
    if (!std::exchange(is_kept_, true)) {
        tasks_.spawn(keep());
    }
    return answer;
}

void Viewers::send(std::string_view space, std::string_view topic, std::string_view payload) {
    std::string event;
    each([&](Viewer &viewer) {
        if (viewer.feed.space == space && event_streams::has_topic(viewer.feed.topics, topic)) {
            if (event.empty()) {
                event = event_of(payload);
            }
            viewer.push(event);
        }
    });
}

// A control plane that has restarted sends its table, and has forgotten the viewers.
void Viewers::follow() {
    each([](Viewer &viewer) {
        if (viewer.is_outdated()) {
            viewer.end();
        }
    });
    announce_at_ms_ = 0;
    changed_.set();
}

// Runs only while there are viewers. A comment follows each announcement, so a viewer gets every event that
// is published after its first comment.
async::Task<void> Viewers::keep() {
    co_await loop_.turn_of_others();
    while (!all_.empty()) {
        changed_.clear();
        if (loop_.now_ms() >= announce_at_ms_) {
            announce_at_ms_ = loop_.now_ms() + limits::viewer_heartbeat_ms;
            std::string spaces;
            each([&spaces](const Viewer &viewer) {
                if (!event_streams::has_topic(spaces, viewer.feed.space)) {
                    spaces.append(viewer.feed.space).append(",");
                }
            });
            for (std::string_view rest = spaces; !rest.empty();) {
                async::Task<void> announcement = announce_(std::string(consume_until(rest, ',')));
                co_await async::within(loop_, limits::viewer_announce_ms, std::move(announcement));
            }
            if (announce_at_ms_ == 0) {
                continue;
            }
            each([](Viewer &viewer) { viewer.push(":\n\n"); });
        }
        each([this](Viewer &viewer) {
            const size_t now = count(viewer.feed.space);
            if (std::exchange(viewer.known_viewers, now) != now &&
                event_streams::has_topic(viewer.feed.topics, names::presence_topic)) {
                viewer.push(event_of(R"({"t":"presence","viewers":)" + decimal(int64_t(now)) + "}"));
            }
        });
        const uint64_t wait_ms = announce_at_ms_ - std::min(announce_at_ms_, loop_.now_ms());
        co_await async::wait_for(loop_, changed_, wait_ms);
    }
    is_kept_ = false;
}

} // namespace kube32::proxy
