// Validates the annotations that say how to run, move and save a pod.
#include "checks.hpp"

#include "kube32/api/formats/releases.hpp"
#include "kube32/formats/event_streams.hpp"
#include "kube32/formats/quantity.hpp"
#include "kube32/formats/times.hpp"
#include "kube32/generated/abi.hpp"
#include "kube32/generated/messages_streams.hpp"
#include "kube32/hardware/requests.hpp"
#include "kube32/json/packed.hpp"

namespace kube32::api {
namespace {

constexpr size_t shown_duration_chars = 64;

// With `takes_number`, plain digits are milliseconds.
void check_duration(const Cursor &field, uint32_t least_ms, bool takes_number = false) {
    if (!field.exists()) {
        return;
    }
    const std::string_view value = field->str();
    const auto ms = takes_number && is_digits(value) ? parse_integer(value).value_or(INT64_MAX)
                                                     : parse_duration_ms(value);
    if (!ms) {
        field.invalid(say(text::admission::duration, first_chars(value, shown_duration_chars)));
    } else if (*ms < least_ms) {
        const bool in_seconds = least_ms >= 1000;
        field.invalid(say(validation::duration_least,
                          cat(in_seconds ? least_ms / 1000 : least_ms, in_seconds ? "s" : "ms")));
    }
}

void check_size(const Cursor &field, uint32_t least, uint32_t most) {
    if (!field.exists()) {
        return;
    }
    const auto size = Quantity::parse(field->str());
    if (!size) {
        field.invalid(text::admission::quantity);
    } else if (size->to_int() < least || size->to_int() > most) {
        field.invalid(say(validation::size_between, least, most));
    }
}

// Takes the next topic from a list; false at its end.
bool next_topic(std::string_view &list, std::string_view &topic) {
    for (topic = {}; topic.empty() && !list.empty();) {
        const size_t end = std::min(list.find_first_of(", \t\n\v\f\r"), list.size());
        topic = stripped(list.substr(0, end));
        list.remove_prefix(std::min(end + 1, list.size()));
    }
    return !topic.empty();
}

// Rules hear all their Devices, whose number their module limits.
void check_topics(const Cursor &field, bool is_for_rules) {
    // Only the first topics are compared with each other, which bounds time and memory.
    constexpr size_t compared = 128;
    Value seen;
    size_t count = 0, longest = 0;
    for (std::string_view rest = field->str(), topic; next_topic(rest, topic);) {
        if (!seen.contains(topic) && ++count <= compared) {
            seen.push(topic);
        }
        longest = std::max(longest, topic.size());
    }
    if (const size_t limit = limits::pod_topics; count > limit && !is_for_rules) {
        field.invalid(say(validation::topics_many, count, limit));
    } else if (const size_t most_bytes = abi::topic_bytes; longest > most_bytes) {
        field.invalid(say(validation::topic_form, most_bytes));
    }
}

} // namespace

void check_annotations(const Cursor &annotations) {
    check_duration(annotations.entry(names::ann_tick_interval), limits::pod_tick_min_ms, true);
    check_duration(annotations.entry(names::ann_checkpoint_interval), limits::checkpoint_interval_min_ms);
    if (const Cursor budget = annotations.entry(names::ann_execution_budget);
        *budget != "off" && !is_digits(budget->str())) {
        check_duration(budget, 1);
    }
    check_size(annotations.entry(names::ann_wasm_stack), abi::stack_least_bytes, abi::stack_most_bytes);
    check_size(annotations.entry(names::ann_request_bytes), abi::request_bytes,
               limits::pod_request_body_bytes);
    annotations.entry(names::ann_migration).check_one_of(admission::migration_policies);
    annotations.entry(names::ann_placement).check_one_of(admission::placements);
    annotations.entry(names::ann_empty_dir).check_one_of(admission::empty_dir_policies);
    annotations.entry(names::ann_hold_outputs).check_one_of("true false");
    check_topics(annotations.entry(names::ann_topics), annotations.entry(names::ann_rules_program).exists());
    for (const Member &renamed : Value::wrap(admission::renamed_annotations)) {
        if (const Cursor old = annotations.entry(renamed.key()); old.exists()) {
            old.forbidden(say(validation::annotation_renamed, renamed.str()));
        }
    }
    if (const Cursor release = annotations.entry(names::ann_min_release);
        release.exists() && release_of(release->str()) < 0) {
        release.invalid(validation::release_form);
    }
    if (const Cursor pin = annotations.entry(names::ann_wasm_sha256);
        pin.exists() && !syntax::is_digest(pin->str())) {
        pin.invalid(validation::digest_form);
    }
    if (const Cursor checkpoint = annotations.entry(names::ann_restore_from); checkpoint.exists()) {
        checkpoint.check(syntax::subdomain, checkpoint->str());
    }
}

// A stored value may be invalid, because it once had no effect.
void check_event_stream(const Cursor &object, const Value &old) {
    const Cursor annotations = object["metadata.annotations"];
    const Cursor field = annotations.entry(names::ann_event_stream);
    if (*field != annotation(old, names::ann_event_stream) && !event_streams::is_valid(field->str())) {
        field.invalid(say(text::streams::form, uint64_t(limits::event_stream_annotation_bytes),
                          uint64_t(limits::pod_topic_bytes)));
    }
}

void check_bus_settings(const Cursor &pod, const Value &old) {
    const Cursor annotations = pod["metadata.annotations"];
    bool names_bus = false;
    for (const Member &member : *annotations) {
        names_bus = names_bus || member.key().starts_with("kube32.io/i2c-") ||
                    member.key().starts_with("kube32.io/uart-") || member.key() == names::ann_rmt_tx;
    }
    if (!names_bus || *annotations == old.at("metadata.annotations") || pod.problems().count() != 0) {
        return;
    }
    const std::string text = pod->dump();
    PackedJson json;
    const std::string error =
        PackedJson::parse(text, json) ? std::string() : hardware::request_of(json.root()).error;
    std::string_view detail = error; // "annotation NAME: DETAIL"
    const Cursor setting = annotations.entry(after_last(consume_until(detail, ':'), ' '));
    if (setting.exists() && !detail.empty()) {
        setting.invalid(detail.substr(1));
    }
}

} // namespace kube32::api
