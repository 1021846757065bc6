#include "scalars.hpp"

#include "kube32/api/schema/bodies.hpp"
#include "kube32/formats/base64.hpp"
#include "kube32/formats/quantity.hpp"
#include "kube32/formats/times.hpp"
#include "kube32/generated/messages_admission.hpp"

namespace kube32::api::scalars {
namespace {

constexpr size_t shown_chars = 64;

bool is_int32(const Value &value) {
    return value.is_integer() && value.integer() == int32_t(value.integer());
}

std::string normalize_time(Value &value, bool has_micros) {
    const auto time = has_micros ? unix_micros(value.str()) : unix_seconds(value.str());
    if (!time) {
        return say(text::admission::time, first_chars(value.str(), shown_chars),
                   has_micros ? "2006-01-02T15:04:05.000000Z07:00" : "2006-01-02T15:04:05Z07:00");
    }
    value = Value(has_micros ? rfc3339_micro(*time) : rfc3339(*time));
    return {};
}

std::string normalize_base64(Value &value) {
    if (contains(value.str(), "\n") || contains(value.str(), "\r")) {
        std::string joined(value.str());
        std::erase_if(joined, [](char c) { return c == '\n' || c == '\r'; });
        value = Value(joined);
    }
    return base64::is_valid(value.str()) ? ""
                                         : say(text::admission::base64, base64::count_digits(value.str()));
}

} // namespace

bool fits(const Value &value, Scalar type) {
    switch (type) {
    case Scalar::boolean:
        return value.is_bool();
    case Scalar::int32:
        return is_int32(value);
    case Scalar::int64:
        return value.is_integer();
    case Scalar::number:
        return value.is_number();
    case Scalar::quantity:
        return value.is_string() || value.is_number();
    case Scalar::int_or_string:
        return value.is_string() || is_int32(value);
    case Scalar::any:
        return true;
    default:
        return value.is_string();
    }
}

std::string normalize(Value &value, Scalar type) {
    switch (type) {
    case Scalar::time:
    case Scalar::microtime:
        return normalize_time(value, type == Scalar::microtime);
    case Scalar::bytes:
        return normalize_base64(value);
    case Scalar::quantity:
        value = Value(canonical_quantity(value.str()));
        return value ? "" : say(text::admission::quantity);
    default:
        return {};
    }
}

std::string json_kind(const Value &value) {
    const bool is_small = is_int32(value) && value.integer() != INT32_MIN;
    return value.is_number() && !is_small ? cat("number ", value) : bodies::type_name(value);
}

} // namespace kube32::api::scalars
