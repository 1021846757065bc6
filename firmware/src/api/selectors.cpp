// Parses `a=b,c!=d,e in (f,g),h,!i,j>1` and `metadata.name=a,status.phase!=Failed`.
#include "kube32/api/selectors.hpp"

#include "kube32/api/admission/names.hpp"
#include "kube32/api/objects.hpp"
#include "kube32/api/resources.hpp"
#include "kube32/api/schema/events.hpp"
#include "kube32/generated/messages_requests.hpp"

namespace kube32::api {

namespace {

class LabelSelectorParser {
  public:
    explicit LabelSelectorParser(std::string_view text) : rest_(text) { take(); }

    Failure parse(Value &requirements) {
        while (!token_.empty()) {
            K32_TRY(requirement(requirements.push(nullptr)));
            if (!at_end()) {
                return expected("',' or 'end of string'");
            }
            if (take() == "," && token_.empty()) {
                return expected("identifier after ','");
            }
        }
        return {};
    }

  private:
    std::string_view take() {
        rest_ = stripped(rest_);
        size_t length = rest_.find_first_of(" \t\n\v\f\r=!(),<>");
        is_symbol_ = length == 0;
        if (is_symbol_) {
            length = rest_.starts_with("==") || rest_.starts_with("!=") ? 2 : 1;
        }
        const std::string_view taken = std::exchange(token_, rest_.substr(0, length));
        rest_.remove_prefix(token_.size());
        return taken;
    }
    bool at_end() const { return token_.empty() || token_ == ","; }
    Failure expected(const char *what, const char *comma = ",") const {
        return bad_request(
            say(text::requests::selector_syntax, cat("found '", token_, "'", comma, " expected: ", what)));
    }

    Failure value(Value &values, bool is_in_set) {
        if (at_end() || (is_in_set && token_ == ")")) {
            values.push("");
        } else if (is_symbol_) {
            return expected("identifier");
        } else if (syntax::label_value(token_)) {
            return bad_request(say(text::requests::selector_value, token_));
        } else {
            values.push(take());
        }
        return {};
    }

    Failure value_set(Value &values) {
        if (token_ != "(") {
            return expected("'('", "");
        }
        do {
            take();
            K32_TRY(value(values, true));
        } while (token_ == ",");
        if (token_ != ")") {
            return expected("',', or ')'");
        }
        take();
        return {};
    }

    Failure requirement(Value &into) {
        const std::string_view negation = token_ == "!" ? take() : "";
        if (is_symbol_ || token_.empty()) {
            return expected("!, identifier, or 'end of string'");
        }
        if (syntax::qualified_name(token_)) {
            return bad_request(say(text::requests::selector_key, token_));
        }
        into.push(take());
        if (at_end() || !negation.empty()) {
            into.push(negation);
            return {};
        }
        if (!WordList("= == != in notin < >").has(token_)) {
            return expected("in, notin, =, ==, !=, gt, lt");
        }
        const std::string_view how = into.push(take()).str();
        Value &values = into.push(nullptr);
        K32_TRY(how.ends_with("in") ? value_set(values) : value(values, false));
        if (WordList("< >").has(how) && !parse_integer(values.item(0).str())) {
            return bad_request(say(text::requests::selector_integer, values.item(0)));
        }
        return {};
    }

    std::string_view rest_, token_;
    bool is_symbol_ = false;
};

bool meets_requirement(const Value &label, const Value &how, const Value &values) {
    if (!values) {
        return label.is_null() == (how == "!");
    }
    if (how == "<" || how == ">") {
        const auto number = parse_integer(label.str()), bound = parse_integer(values.item(0).str());
        return number && (how == "<" ? *number < *bound : *number > *bound);
    }
    return values.contains(label) != (how == "!=" || how == "notin");
}

Failure parse_field_term(const Resource &resource, std::string_view term, Value &into) {
    std::string_view how;
    for (const std::string_view candidate : WordList("= == !=")) {
        how = contains(term, candidate) ? candidate : how;
    }
    const std::string_view field = term.substr(0, term.find(how)),
                           written = term.substr(field.size() + how.size());
    if (how.empty() || (contains(written, "=") && !contains(written, "\\"))) {
        return bad_request(say(text::requests::selector_term, term));
    }
    std::string value;
    for (size_t i = 0; i < written.size(); i++) {
        if (written[i] == '\\' && (++i == written.size() || !contains("\\,=", written.substr(i, 1)))) {
            return bad_request(text::requests::selector_escape);
        }
        value += written[i];
    }
    if (field != "metadata.name" && !(field == "metadata.namespace" && resource.namespaced) &&
        !resource.field_selectors.has(field)) {
        return bad_request(say(text::requests::selector_field, field));
    }
    into.push(make_json("[$,$,$]", stored_path(resource, field), how != "!=", value));
    return {};
}

std::string_view selected_field(const Value &object, std::string_view field) {
    if (field == "source") { // of an Event
        return object.str(object.at("source.component") ? "source.component" : "reportingComponent");
    }
    const Value *value = &object;
    for (std::string_view rest = field; !rest.empty();) {
        value = &(*value)[consume_until(rest, '.')];
    }
    return value->is_null() && WordList("spec.unschedulable spec.hostNetwork immutable").has(field)
               ? "false"
               : value->str();
}

} // namespace

Failure Selector::parse(const Resource &resource, std::string_view labels, std::string_view fields) {
    // At worst, every two characters are a requirement of three values.
    K32_TRY(check_memory(2 * sizeof(Member) * labels.size()));
    K32_TRY(LabelSelectorParser(labels).parse(labels_));
    while (!fields.empty()) {
        size_t end = 0;
        while (end < fields.size() && fields[end] != ',') {
            end += fields[end] == '\\' ? 2 : 1;
        }
        if (end > 0) {
            K32_TRY(parse_field_term(resource, fields.substr(0, end), fields_));
        }
        fields.remove_prefix(std::min(end + 1, fields.size()));
    }
    return {};
}

bool Selector::matches(const Value &object) const {
    for (const Value &term : fields_) {
        if ((term.item(2) == selected_field(object, term.item(0).str())) != bool(term.item(1))) {
            return false;
        }
    }
    for (const Value &requirement : labels_) {
        if (!meets_requirement(labels_of(object)[requirement.item(0)], requirement.item(1),
                               requirement.item(2))) {
            return false;
        }
    }
    return true;
}

} // namespace kube32::api
