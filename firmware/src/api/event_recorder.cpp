// Records Events. Repetitions are found in the store, so the recorder keeps no state.
#include "kube32/api/cluster.hpp"
#include "kube32/generated/messages.hpp"
#include "kube32/platform/system.hpp"
#include "kube32/storage/store.hpp"

#include <charconv>

namespace kube32::api {

void Cluster::record(const Value &object, std::string_view component, std::string_view type,
                     std::string_view reason, Arg message) {
    // As in client-go: further messages for one reason within this time become one Event.
    constexpr size_t most_similar = 10;
    constexpr int64_t similar_ms = 600'000;
    constexpr size_t longest_name = 230;

    const std::string_view ns = namespace_of(object).empty() ? "default" : namespace_of(object);
    const std::string name_prefix = cat(name_of(object).substr(0, longest_name), ".");
    const std::string combined_prefix = say(text::events_combined::message, "");
    const std::string now = now_rfc3339();
    Value text(message), repeated;
    size_t similar = 0;
    for (const Value &event : Objects(store.scan(resource_of(Kind::Event).key(ns, name_prefix)))) {
        if (!event.is("reason", reason) || !event.is("type", type) ||
            !event.is("source.component", component) || !event.is("involvedObject.kind", object["kind"]) ||
            event.str("involvedObject.uid") != uid_of(object)) {
            continue;
        }
        if (event.is("message", text)) {
            (void)patch(event, make_json("{count:$,lastTimestamp:?}", event["count"].integer() + 1, now));
            return;
        }
        if (event.str("message").starts_with(combined_prefix)) {
            repeated = event;
        } else {
            similar += millis_since(event.str("lastTimestamp")).value_or(0) <= similar_ms;
        }
    }
    if (similar >= most_similar) {
        text = Value(cat(combined_prefix, text));
        if (repeated) {
            (void)patch(repeated, make_json("{count:$,lastTimestamp:?,message:$}",
                                            repeated["count"].integer() + 1, now, text));
            return;
        }
    }
    char serial[17] = {};
    std::to_chars(serial, serial + 16, platform::unix_us() * 1000 + store.revision(), 16);
    Value involved = make_json("{kind:?,apiVersion:?,namespace:?,name:$,uid:?,resourceVersion:?}",
                               object["kind"], object["apiVersion"], namespace_of(object), name_of(object),
                               uid_of(object), object.at("metadata.resourceVersion"));
    (void)create(
        Kind::Event,
        make_json(
            "{metadata:{name:$,namespace:$},involvedObject:$,reason:$,message:$,type:$,source:{component:$},"
            "reportingComponent:$,reportingInstance:'',count:1,firstTimestamp:?,lastTimestamp:?}",
            cat(name_prefix, serial), ns, std::move(involved), reason, text, type, component, component, now,
            now));
}

} // namespace kube32::api
