#include "checks.hpp"

namespace kube32::api::syntax {
namespace {

constexpr size_t label_chars = 63, subdomain_chars = 253, port_name_chars = 15, digest_chars = 64;

// Character classes, as pairs of the first and last character of each range.
constexpr char lower_alnum[] = "az09", alnum[] = "azAZ09", dns_chars[] = "az09--", key_chars[] = "azAZ09-.__";

bool in_class(char c, const char *ranges) {
    for (; *ranges; ranges += 2) {
        if (c >= ranges[0] && c <= ranges[1]) {
            return true;
        }
    }
    return false;
}

size_t count_in_class(std::string_view value, const char *ranges) {
    size_t count = 0;
    for (const char c : value) {
        count += in_class(c, ranges);
    }
    return count;
}

bool consists_of(std::string_view value, const char *ranges) {
    return !value.empty() && count_in_class(value, ranges) == value.size();
}

bool is_word(std::string_view value, const char *inner, const char *ends) {
    return consists_of(value, inner) && in_class(value.front(), ends) && in_class(value.back(), ends);
}

bool is_subdomain(std::string_view value) {
    bool matches = !value.empty() && value.back() != '.';
    while (matches && !value.empty()) {
        matches = is_word(consume_until(value, '.'), dns_chars, lower_alnum);
    }
    return matches;
}

Value rules(std::string_view value, bool matches, Arg message, size_t limit = SIZE_MAX) {
    Value broken;
    if (count_chars(value) > limit) {
        broken.push(say(validation::too_long, limit));
    }
    if (broken || !matches) {
        broken.push(message);
    }
    return broken;
}

Value prefix_rules(std::string_view prefix) {
    Value broken;
    for (const Value &what : subdomain(prefix)) {
        broken.push(say(validation::prefix_part, what));
    }
    return broken;
}

} // namespace

Value subdomain(std::string_view value) {
    return rules(value, is_subdomain(value), validation::dns_subdomain, subdomain_chars);
}

Value label(std::string_view value) {
    return rules(value, is_word(value, dns_chars, lower_alnum), validation::dns_label, label_chars);
}

Value service(std::string_view value) {
    const bool matches = is_word(value, dns_chars, lower_alnum) && in_class(value.front(), "az");
    return rules(value, matches, validation::dns_1035, label_chars);
}

Value wildcard(std::string_view value) {
    std::string_view domain = value;
    return rules(value, consume(domain, "*.") && is_subdomain(domain), validation::dns_wildcard,
                 subdomain_chars);
}

Value qualified_name(std::string_view value) {
    const size_t slashes = count_in_class(value, "//");
    if (slashes > 1) {
        return rules(value, false, validation::qualified_form);
    }
    Value broken;
    if (consume(value, "/")) {
        broken.push(validation::prefix_part_empty);
    } else if (slashes) {
        broken = prefix_rules(consume_until(value, '/'));
    }
    const bool is_long = count_chars(value) > label_chars;
    if (value.empty()) {
        broken.push(validation::name_part_empty);
    } else if (is_long) {
        broken.push(say(validation::name_part_long, label_chars));
    }
    if (is_long || !is_word(value, key_chars, alnum)) {
        broken.push(validation::qualified_name);
    }
    return broken;
}

Value label_value(std::string_view value) {
    return rules(value, value.empty() || is_word(value, key_chars, alnum), validation::label_value,
                 label_chars);
}

Value config_key(std::string_view value) {
    Value broken = rules(value, consists_of(value, key_chars), validation::config_key, subdomain_chars);
    if (value == "." || consume(value, "..")) {
        broken.push(validation::config_key_dots);
    }
    return broken;
}

Value env_name(std::string_view value) {
    return rules(value, consists_of(value, " <>~"), validation::env_name);
}

Value port_name(std::string_view value) {
    Value broken;
    if (count_chars(value) > port_name_chars) {
        broken.push(say(validation::too_long, port_name_chars));
    }
    if (!consists_of(value, dns_chars)) {
        broken.push(validation::port_characters);
    }
    if (!count_in_class(value, "az")) {
        broken.push(validation::port_letter);
    }
    if (contains(value, "--")) {
        broken.push(validation::port_hyphens);
    }
    if (value.starts_with('-') || value.ends_with('-')) {
        broken.push(validation::port_ends);
    }
    return broken;
}

Value header_name(std::string_view value) {
    return rules(value, consists_of(value, "azAZ09--"), validation::header_name);
}

Value prefixed_path(std::string_view value) {
    const std::string_view domain = consume_until(value, '/');
    if (domain.empty() || value.empty()) {
        return rules(value, false, validation::prefixed_path);
    }
    Value broken = prefix_rules(domain);
    if (!consists_of(value, "azAZ$;!!==__~~")) {
        broken.push(validation::prefixed_path_form);
    }
    return broken;
}

Value inner_path(std::string_view value) {
    Value broken = rules(value, !value.starts_with('/'), validation::relative_path);
    if (contains(cat("/", value, "/"), "/../")) {
        broken.push(validation::path_climbs);
    }
    return broken;
}

bool is_subscript(std::string_view path) {
    return (consume(path, "metadata.labels['") || consume(path, "metadata.annotations['")) &&
           !consume_until(path, '\'').empty() && path == "]";
}

bool is_digest(std::string_view value) {
    return value.size() == digest_chars && consists_of(value, "09af");
}

} // namespace kube32::api::syntax
