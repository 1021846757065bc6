// Content negotiation, Tables and PartialObjectMetadata.
#include "tables.hpp"

#include "kube32/api/printers.hpp"
#include "kube32/api/schema/events.hpp"
#include "kube32/generated/messages_requests.hpp"

namespace kube32::api {

namespace {

// In thousandths. A malformed quality counts as 1.
int64_t quality_of(std::string_view text) {
    const std::string_view whole = consume_until(text, '.');
    const bool is_valid = WordList("0 1").has(whole) && text.size() <= 3;
    return is_valid ? parse_integer(cat(whole, text, &"000"[text.size()])).value_or(1000) : 1000;
}

} // namespace

Failure accepted(std::string_view accept, Value &clauses) {
    constexpr size_t longest = 4096, most_parts = 128;
    if (accept.size() > longest) {
        return not_acceptable();
    }
    for (size_t parts = 0; !accept.empty() && parts < most_parts; parts++) {
        std::string_view rest = consume_until(accept, ',');
        const std::string media = ascii_lower(stripped(consume_until(rest, ';')));
        Value clause;
        for (; !rest.empty() && parts < most_parts; parts++) {
            std::string_view value = consume_until(rest, ';');
            const std::string_view name = stripped(consume_until(value, '='));
            value = stripped(value);
            clause.set(name, consume(value, "\"") ? before_first(value, '"') : value);
        }
        if (clause.set("media", media) && clause.set("q", quality_of(clause.str("q")))) {
            clauses.push(std::move(clause));
        }
    }
    clauses.sort([](const Member &a, const Member &b) { return a["q"].integer() > b["q"].integer(); });
    return {};
}

Failure View::negotiate(const Call &call, bool with_tables) {
    resource_ = call.resource;
    const std::string_view accept = call.header("Accept");
    if (accept.empty() || accept == "application/json" || accept == "*/*") {
        return {};
    }
    Value clauses;
    K32_TRY(accepted(accept, clauses));
    for (const Value &clause : clauses) {
        if (!WordList("application/json */* application/*").has(clause.str("media"))) {
            continue;
        }
        if (!clause.has("as")) {
            return {};
        }
        if (!clause.is("g", "meta.k8s.io") || !WordList("v1 v1beta1").has(clause.str("v"))) {
            continue;
        }
        api_version_ = clause.is("v", "v1") ? "meta.k8s.io/v1" : "meta.k8s.io/v1beta1";
        if (WordList("PartialObjectMetadata PartialObjectMetadataList").has(clause.str("as"))) {
            format_ = Format::partial;
            return {};
        }
        if (with_tables && clause.is("as", "Table")) {
            format_ = Format::table;
            include_ = call.q("includeObject");
            const bool is_known = include_.empty() || WordList("None Metadata Object").has(include_);
            return is_known ? Failure() : bad_request(say(text::requests::include_object, include_));
        }
    }
    return not_acceptable();
}

Value View::partial(const Value &object) const {
    return make_json("{kind:'PartialObjectMetadata',apiVersion:$,metadata:$}", api_version_,
                     object["metadata"]);
}

Value View::item(const Value &object) const {
    if (format_ != Format::table) {
        return format_ == Format::json ? shown_as(resource_, object) : partial(object);
    }
    Value row = table_row(*resource_, object);
    row.set("object", include_ == "None"     ? Value()
                      : include_ == "Object" ? shown_as(resource_, object)
                                             : partial(object));
    return row;
}

Value View::list(const Value &metadata, bool with_columns) const {
    if (format_ == Format::table) {
        return make_json("{kind:'Table',apiVersion:$,metadata:$,columnDefinitions:$,rows:[]}", api_version_,
                         metadata, with_columns ? column_definitions(*resource_) : Value());
    }
    const bool is_json = format_ == Format::json;
    return make_json("{kind:$,apiVersion:$,metadata:$,items:[]}",
                     cat(is_json ? resource_->kind : "PartialObjectMetadata", "List"),
                     is_json ? resource_->api_version : api_version_, metadata);
}

Value View::object(const Value &object, bool with_columns) const {
    if (format_ != Format::table) {
        return item(object);
    }
    Value table =
        list(make_json("{resourceVersion:$}", object.str("metadata.resourceVersion")), with_columns);
    table.edit("rows").push(item(object));
    return table;
}

} // namespace kube32::api
