// Validates metadata, label selectors and percentages.
#include "checks.hpp"

namespace kube32::api {
namespace {

Value annotation_key(std::string_view key) {
    return syntax::qualified_name(ascii_lower(key));
}

Value finalizer_name(std::string_view name) {
    Value broken = syntax::qualified_name(name);
    if (!broken && !contains(name, "/") && !admission::standard_finalizers.has(name)) {
        broken.push(validation::finalizer);
    }
    return broken;
}

// Garbage collection could handle neither two controllers nor an Event as owner.
void check_owners(const Cursor &references) {
    Value controllers;
    for (const Value &reference : *references) {
        if (reference["controller"]) {
            controllers.push(reference["name"]);
        }
    }
    if (controllers.size() > 1) {
        references.invalid(say(validation::owner_controllers, controllers.item(0), controllers.item(1)));
    }
    for (const Cursor &reference : Cursor::Items(references)) {
        if (reference->is("apiVersion", "v1") && reference->is("kind", "Event")) {
            reference.invalid("/v1, Kind=Event", validation::owner_banned);
        }
    }
}

} // namespace

void check_object_meta(const Resource &resource, const Cursor &metadata) {
    const bool names_service = resource.id == Kind::Service || resource.id == Kind::Device;
    metadata["name"].check_if_set(resource.id == Kind::Namespace ? syntax::label
                                  : names_service                ? syntax::service
                                                                 : syntax::subdomain);
    check_labels(metadata["labels"]);
    check_annotation_keys(metadata["annotations"]);
    check_owners(metadata["ownerReferences"]);
    for (const Cursor &finalizer : metadata.each("finalizers")) {
        finalizer.check(finalizer_name, finalizer->str());
    }
}

void check_labels(const Cursor &labels) {
    for (const Member &label : *labels) {
        labels.check(syntax::qualified_name, label.key());
        labels.check(syntax::label_value, label.str());
    }
}

void check_annotation_keys(const Cursor &annotations) {
    size_t size = 0;
    for (const Member &each : *annotations) {
        size += count_chars(each.key()) + count_chars(each.str());
        annotations.check(annotation_key, each.key());
    }
    if (size > limits::annotations_bytes) {
        annotations.too_long(limits::annotations_bytes);
    }
}

void check_requirement_values(const Cursor &requirement) {
    const std::string_view op = requirement->str("operator");
    const Cursor values = requirement["values"];
    if (WordList("In NotIn").has(op) && !*values) {
        values.required(validation::selector_values);
    } else if (WordList("Exists DoesNotExist").has(op)) {
        values.check_unset(validation::selector_no_values);
    }
}

void check_selector(const Cursor &selector) {
    check_labels(selector["matchLabels"]);
    for (const Cursor &requirement : selector.each("matchExpressions")) {
        check_requirement_values(requirement);
        if (const Cursor op = requirement["operator"];
            *op && !WordList("In NotIn Exists DoesNotExist").has(op->str())) {
            op.invalid(validation::selector_operator);
        }
        requirement["key"].check_if_set(syntax::qualified_name);
        for (const Cursor &value : requirement.each("values")) {
            value.check_if_set(syntax::label_value);
        }
    }
}

void check_share(const Cursor &share, bool of_all) {
    if (!share->is_string()) {
        return share.check_not_negative();
    }
    std::string_view rest = share->str();
    const std::string_view digits = consume_digits(rest);
    if (digits.empty() || digits.size() > 9 || rest != "%") {
        share.invalid(validation::percent);
    } else if (of_all && *parse_integer(digits) > 100) {
        share.invalid(validation::percent_most);
    }
}

} // namespace kube32::api
