// WATCH: streams changes, one JSON object on each line.
#include "../answers.hpp"
#include "../cluster_state.hpp"
#include "../tables.hpp"
#include "verbs.hpp"

#include "kube32/api/selectors.hpp"
#include "kube32/async/wait_for.hpp"
#include "kube32/base/time.hpp"
#include "kube32/generated/messages.hpp"
#include "kube32/generated/messages_requests.hpp"
#include "kube32/net/server.hpp"
#include "kube32/platform/steady_cluster.hpp"

namespace kube32::api::verbs {

namespace {

Failure check_watch_options(const Call &call) {
    const std::string_view match = call.q("resourceVersionMatch");
    if (call.q("sendInitialEvents").empty()) {
        return match.empty() ? Failure() : forbidden_option(text::requests::match_in_watch);
    }
    if (match.empty()) {
        return forbidden_option(text::requests::initial_events_match);
    }
    if (match != "NotOlderThan") {
        return unsupported_match(match, "\"NotOlderThan\"");
    }
    if (call.flag("sendInitialEvents") && !call.flag("allowWatchBookmarks")) {
        return forbidden_option(text::requests::initial_events_bookmarks, "sendInitialEvents");
    }
    return {};
}

class Watch final : WatchStream {
  public:
    explicit Watch(Call &call)
        : WatchStream(call.cluster.state().hub, prefix_of(*call.resource, call.ns)), call_(call),
          changed_(call.cluster.loop) {}
    ~Watch() override { std::erase(call_.cluster.state().node_watches, static_cast<WatchStream *>(this)); }

    // The base class is private, so only a member can convert it.
    static Watch &from(WatchStream *stream) { return *static_cast<Watch *>(stream); }

    // 410 if the resourceVersion is too old or in the future.
    Failure open() {
        K32_TRY(selector_.parse(*call_.resource, call_.q("labelSelector"), call_.q("fieldSelector")));
        K32_TRY(view_.negotiate(call_));
        K32_TRY(check_watch_options(call_));
        const bool marks_end = call_.flag("sendInitialEvents");
        const uint64_t current = call_.cluster.store.revision();
        uint64_t since = 0;
        K32_TRY(marks_end ? check_version(call_, since) : read_version(call_, since));
        if (marks_end || (since == 0 && call_.q("sendInitialEvents").empty())) {
            initial_events_ = begin_with_objects();
            initial_revision_ = marks_end ? current : 0;
        } else if (since > current) {
            return {410, say(text::answers::future, since, current)};
        } else if (!resume(since == 0 ? current : since)) {
            return {410, say(text::answers::expired, since, oldest())};
        }
        K32_TRY(take_slot());
        const std::string_view seconds = call_.q("timeoutSeconds");
        if (!seconds.empty() && (!is_digits(seconds) || seconds.size() > 10)) {
            return bad_request(say(text::requests::bad_timeout, seconds));
        }
        const uint64_t asked_ms = uint64_t(parse_integer(seconds).value_or(0)) * 1000;
        end_ms_ = now_ms() +
                  (asked_ms == 0 ? limits::watch_timeout_ms : std::min(asked_ms, limits::watch_timeout_ms));
        bookmark_ms_ = call_.flag("allowWatchBookmarks") ? now_ms() + bookmark_period_ms() : UINT64_MAX;
        return {};
    }

    // Appends the beginning of the next line and returns its object; null if there is none now.
    Value next_line(std::string &out) {
        changed_.clear();
        const char *type = "BOOKMARK";
        Value object;
        if (initial_events_ == 0 && initial_revision_ != 0) {
            object = bookmark(std::exchange(initial_revision_, 0));
            object.edit_at("metadata.annotations").set("k8s.io/initial-events-end", "true");
        } else if (const Event event = next(); event.entry != nullptr) {
            type = event.type == Change::Type::added      ? "ADDED"
                   : event.type == Change::Type::modified ? "MODIFIED"
                                                          : "DELETED";
            object = value_of(event.entry);
            initial_events_ -= initial_events_ > 0;
        } else if (has_overflowed()) {
            end_ms_ = 0;
            return {};
        } else if (now_ms() >= bookmark_ms_) {
            object = bookmark(call_.cluster.store.revision());
        } else {
            return {};
        }
        // C++ workers find the object by its position in the line.
        out += cat("{\"type\":\"", type, "\",\"object\":");
        return view_.object(object, std::exchange(is_first_, false));
    }

    void end_if_from(std::string_view node) {
        if (call_.user.node() == node) {
            end_ms_ = 0;
            wake();
        }
    }

    bool is_over() const { return now_ms() >= end_ms_; }
    async::Within<void> wait() {
        return wait_for(call_.cluster.loop, changed_,
                        time_between(now_ms(), std::min(end_ms_, bookmark_ms_)));
    }

  private:
    bool matches(const EntryPtr &entry) const override { return selector_.matches(value_of(entry)); }
    void wake() override { changed_.set(); }
    uint64_t now_ms() const { return call_.cluster.loop.now_ms(); }

    // Only a node knows that its cluster is steady. Another client would take the silence for a dead watch.
    uint64_t bookmark_period_ms() const {
        const bool is_node = !call_.user.node().empty();
        return is_node ? platform::stretched(limits::watch_bookmark_ms) : limits::watch_bookmark_ms;
    }

    // A node that repeats a watch has abandoned the earlier one, whose connection may never report that. When
    // the nodes' slots run out, such watches end, so that the refused node succeeds on its retry.
    Failure take_slot() {
        Failure refusal = slot_.take(call_);
        if (call_.user.node().empty()) {
            return refusal;
        }
        auto &watches = call_.cluster.state().node_watches;
        watches.push_back(this);
        for (size_t newer = 1; refusal && newer < watches.size(); newer++) {
            for (size_t older = 0; older < newer; older++) {
                from(watches[older]).end_if_repeated(from(watches[newer]).call_);
            }
        }
        return refusal;
    }

    void end_if_repeated(const Call &newer) {
        if (newer.resource == call_.resource && newer.ns == call_.ns &&
            newer.q("fieldSelector") == call_.q("fieldSelector")) {
            end_if_from(newer.user.node());
        }
    }

    Value bookmark(uint64_t revision) {
        bookmark_ms_ = now_ms() + bookmark_period_ms();
        return make_json("{kind:$,apiVersion:$,metadata:{resourceVersion:$,creationTimestamp:null}}",
                         call_.resource->kind, call_.resource->api_version, cat(revision));
    }

    Call &call_;
    async::Signal changed_;
    Selector selector_;
    View view_;
    StreamSlot slot_;
    size_t initial_events_ = 0;
    uint64_t initial_revision_ = 0; // of the bookmark after the initial events; 0 if none is to come
    uint64_t end_ms_ = 0;
    uint64_t bookmark_ms_ = 0;
    bool is_first_ = true;
};

Answer refuse_watch(Failure failure) {
    if (failure.code() != 410) {
        return failure;
    }
    return {200, make_json("{type:'ERROR',object:$}", failure.status())};
}

} // namespace

void end_watches_of(Cluster &cluster, std::string_view node) {
    for (WatchStream *stream : cluster.state().node_watches) {
        Watch::from(stream).end_if_from(node);
    }
}

async::Task<Answer> watch(Call &call) {
    Watch events(call);
    if (Failure failure = events.open()) {
        co_return refuse_watch(std::move(failure));
    }
    JsonStream out(call);
    bool is_open = co_await call.exchange->flush();
    while (is_open && !events.is_over() && call.method != "HEAD") {
        const Value object = events.next_line(out.pending);
        if (object) {
            is_open = co_await out.write(object);
            out.pending += "}\n";
        } else if (!out.pending.empty()) {
            is_open = co_await out.flush();
        } else {
            co_await events.wait();
        }
    }
    if (is_open) {
        co_await out.end();
    }
    co_return Answer();
}

} // namespace kube32::api::verbs
