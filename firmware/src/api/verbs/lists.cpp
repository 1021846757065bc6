// LIST. Each page reads the current store but has the resourceVersion of the first page, so a watch from that
// version repeats the changes made in the meantime.
#include "../cluster_state.hpp"
#include "../tables.hpp"
#include "verbs.hpp"

#include "kube32/api/nodes/drains.hpp"
#include "kube32/api/selectors.hpp"
#include "kube32/formats/base64.hpp"
#include "kube32/generated/messages.hpp"
#include "kube32/generated/messages_requests.hpp"

#include <algorithm>

namespace kube32::api::verbs {

namespace {

Failure check_list_options(const Call &call) {
    const std::string_view match = call.q("resourceVersionMatch"), version = call.q("resourceVersion");
    if (!call.q("continue").empty()) {
        if (!version.empty() && version != "0") {
            return bad_request(text::requests::version_with_continue);
        }
        if (!match.empty()) {
            return forbidden_option(text::requests::match_with_continue);
        }
    }
    if (!match.empty()) {
        if (version.empty()) {
            return forbidden_option(text::requests::match_without_version);
        }
        if (!WordList("Exact NotOlderThan").has(match)) {
            return unsupported_match(match, R"("Exact", "NotOlderThan")");
        }
        if (match == "Exact" && version == "0") {
            return forbidden_option(text::requests::exact_zero);
        }
    }
    return call.q("sendInitialEvents").empty()
               ? Failure()
               : forbidden_option(text::requests::initial_events_in_list, "sendInitialEvents");
}

// A continue token is URL-safe base64 of the first page's revision, the last key without its prefix, and the
// number of objects so far.
std::string encode_position(const Value &position) {
    std::string token(before_first(base64::encode(position.dump()), '='));
    for (char &c : token) {
        c = c == '+' ? '-' : c == '/' ? '_' : c;
    }
    return token;
}

Failure decode_position(std::string token, Value &position) {
    for (char &c : token) {
        c = c == '-' ? '+' : c == '_' ? '/' : c;
    }
    token.append(-token.size() % 4, '=');
    const auto json = base64::decode(token);
    const bool is_valid = json && !Value::parse(*json, position) && position["rv"].integer() > 0 &&
                          position["last"].is_string() &&
                          uint64_t(position["seen"].integer(-1)) <= UINT32_MAX;
    return is_valid ? Failure() : bad_request(text::requests::bad_continue);
}

Failure scan_page(Call &call, const Selector &selector, int64_t limit, Value &position, Value &items,
                  Value &metadata) {
    const Store &store = call.cluster.store;
    const std::string prefix = prefix_of(*call.resource, call.ns);
    const size_t total = store.count(prefix);
    K32_TRY(check_memory(total * (sizeof(Member) + 2 * sizeof(EntryPtr))));
    metadata.set("resourceVersion", position.set_default("rv", store.revision()).str());
    int64_t count = 0;
    std::string_view last;
    for (const EntryPtr &entry : store.scan(prefix, cat(prefix, position["last"]))) {
        if (!selector.matches(value_of(entry))) {
            continue;
        }
        if (limit > 0 && count == limit) {
            const int64_t seen = position["seen"].integer() + count;
            position.set("last", last.substr(prefix.size()));
            position.set("seen", seen);
            metadata.set("continue", encode_position(position));
            if (selector.is_empty()) {
                metadata.set("remainingItemCount", std::max<int64_t>(int64_t(total) - seen, 1));
            }
            break;
        }
        items.push(value_of(entry));
        last = entry->key;
        count++;
    }
    return {};
}

} // namespace

Failure forbidden_option(Arg why, const char *option) {
    return invalid("ListOptions.meta.k8s.io", "",
                   cause(option, "FieldValueForbidden", cat("Forbidden: ", why)));
}

Failure unsupported_match(Arg value, const char *supported) {
    return invalid("ListOptions.meta.k8s.io", "",
                   cause("resourceVersionMatch", "FieldValueNotSupported",
                         say(text::requests::unsupported_value, value, supported)));
}

Failure read_version(const Call &call, uint64_t &version) {
    const std::string_view value = call.q("resourceVersion");
    if (!value.empty() && (!is_digits(value) || value.size() > 20)) {
        return bad_request(say(text::requests::bad_version, value));
    }
    version = value.empty() ? 0 : uint64_t(parse_integer(value).value_or(INT64_MAX));
    return {};
}

Failure check_version(const Call &call, uint64_t &version) {
    K32_TRY(read_version(call, version));
    const uint64_t current = call.cluster.store.revision();
    if (version <= current) {
        return {};
    }
    return timeout(say(text::answers::future, call.q("resourceVersion"), current))
        .with_details(make_json("{causes:[{reason:'ResourceVersionTooLarge',message:'Too large resource "
                                "version'}],retryAfterSeconds:1}"))
        .with_header("Retry-After", 1);
}

Failure read_page(Call &call, Value &items, Value &metadata) {
    Selector selector;
    uint64_t version = 0;
    K32_TRY(selector.parse(*call.resource, call.q("labelSelector"), call.q("fieldSelector")));
    K32_TRY(check_list_options(call));
    K32_TRY(check_version(call, version));
    Value position;
    if (!call.q("continue").empty()) {
        K32_TRY(decode_position(cat(call.q("continue")), position));
        version = uint64_t(position["rv"].integer());
    }
    const uint64_t current = call.cluster.store.revision();
    if (version > current) {
        return {410, say(text::answers::future, version, current)};
    }
    if (version < current && call.q("resourceVersionMatch") == "Exact") {
        return {410, say(text::answers::expired, version, current)};
    }
    const std::string_view limit = call.q("limit");
    const std::string_view digits = limit.substr(limit.starts_with('-')); // negative means no limit
    if (!limit.empty() && (!is_digits(digits) || digits.size() > 18)) {
        return bad_request(say(text::requests::bad_limit, limit));
    }
    return scan_page(call, selector, parse_integer(limit).value_or(0), position, items, metadata);
}

async::Task<Answer> list(Call &call) {
    Value items, metadata;
    K32_CO_TRY(View().negotiate(call).unless(400));
    note_listing(call);
    K32_CO_TRY(read_page(call, items, metadata));
    async::Task<Answer> sending = answer_list(call, std::move(items), std::move(metadata));
    co_return co_await sending;
}

} // namespace kube32::api::verbs
