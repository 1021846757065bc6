// Failures and their Status objects.
#include "kube32/api/status.hpp"

#include "kube32/api/resources.hpp"
#include "kube32/generated/messages_requests.hpp"

namespace kube32::api {

namespace {

constexpr struct {
    uint32_t code;
    const char *reason;
} status_reasons[] = {
    {400, "BadRequest"},
    {401, "Unauthorized"},
    {403, "Forbidden"},
    {404, "NotFound"},
    {405, "MethodNotAllowed"},
    {406, "NotAcceptable"},
    {409, "Conflict"},
    {410, "Expired"},
    {413, "RequestEntityTooLarge"},
    {415, "UnsupportedMediaType"},
    {422, "Invalid"},
    {429, "TooManyRequests"},
    {431, "BadRequest"},
    {500, "InternalError"},
    {503, "ServiceUnavailable"},
    {504, "Timeout"},
};

// Stands for a resource or kind that is not in the table.
Resource unlisted_resource(const char *name) {
    Resource resource = resources().front();
    resource.group = "";
    resource.kind = resource.plural = name;
    return resource;
}

Failure about_object(uint32_t code, const Resource &resource, Arg name, Arg message) {
    return Failure(code, message).with_details(object_details(resource, name));
}

} // namespace

struct Failure::Data {
    uint32_t code;
    Value message, reason, details, headers;
};

Failure::Failure(uint32_t code, Arg message) : data_(new Data{code, Value(message), {}, {}, {}}) {}

Failure::~Failure() {
    delete data_;
}

uint32_t Failure::code() const {
    return data_ != nullptr ? data_->code : 0;
}

std::string_view Failure::message() const {
    return data_ != nullptr ? data_->message.str() : "";
}

std::string_view Failure::reason() const {
    if (data_ != nullptr && !data_->reason.is_null()) {
        return data_->reason.str();
    }
    for (const auto &row : status_reasons) {
        if (row.code == code()) {
            return row.reason;
        }
    }
    return "";
}

const Value &Failure::headers() const {
    return data_ != nullptr ? data_->headers : Value::none();
}

Value Failure::status() const {
    Value made = make_json("{kind:'Status',apiVersion:'v1',metadata:{},status:'Failure',message:$,reason:?}",
                           data_->message, reason());
    if (!data_->details.is_null()) {
        made.set("details", data_->details);
    }
    made.set("code", data_->code);
    return made;
}

Failure Failure::with_reason(Arg reason) && {
    data_->reason = Value(reason);
    return std::move(*this);
}

Failure Failure::with_details(Value details) && {
    data_->details = std::move(details);
    return std::move(*this);
}

Failure Failure::with_cause(Arg reason) && {
    data_->details.edit("causes").push(make_json("{reason:$}", reason));
    return std::move(*this);
}

Failure Failure::with_header(Arg name, Arg value) && {
    if (data_ != nullptr) {
        data_->headers.set(name, value);
    }
    return std::move(*this);
}

Failure Failure::unless(uint32_t ignored) && {
    return code() == ignored ? Failure() : std::move(*this);
}

Value cause(Arg field, Arg type, Arg message) {
    return make_json("{reason:$,message:$,field:$}", type, message, field);
}

Value success(const Value &details) {
    return make_json("{kind:'Status',apiVersion:'v1',metadata:{},status:'Success',details:?}", details);
}

std::string qualified(const Resource &resource) {
    return cat(resource.plural, resource.group.empty() ? "" : ".", resource.group);
}

Value object_details(const Resource &resource, Arg name) {
    return make_json("{name:?,group:?,kind:$}", name.text(), resource.group, resource.plural);
}

Failure bad_request(Arg message) {
    return {400, message};
}

Failure unauthorized() {
    return {401, "Unauthorized"};
}

Failure forbidden_because(const Resource &resource, Arg name, Arg why) {
    const std::string subject =
        name.text().empty() ? qualified(resource) : cat(qualified(resource), " \"", name, "\"");
    return about_object(403, resource, name, say(text::requests::forbidden, subject, why));
}

Failure forbidden_because(const char *plural, Arg name, Arg why) {
    return forbidden_because(unlisted_resource(plural), name, why);
}

Failure not_found(const Resource &resource, Arg name) {
    return about_object(404, resource, name, say(text::requests::not_found, qualified(resource), name));
}

Failure not_found(const char *plural, Arg name) {
    return not_found(unlisted_resource(plural), name);
}

Failure no_such_path() {
    return Failure(404, text::requests::no_such_path).with_details(Value::object());
}

Failure method_not_allowed() {
    return Failure(405, text::requests::method_not_allowed).with_details(Value::object());
}

Failure not_acceptable() {
    return {406, text::requests::not_acceptable};
}

Failure already_exists(const Resource &resource, Arg name) {
    return about_object(409, resource, name, say(text::requests::already_exists, qualified(resource), name))
        .with_reason("AlreadyExists");
}

Failure conflict(const Resource &resource, Arg name, Arg why) {
    if (why.text().empty()) {
        why = text::requests::modified;
    }
    return about_object(409, resource, name, say(text::requests::conflict, qualified(resource), name, why));
}

Failure too_large(uint64_t limit) {
    return {413, say(text::requests::body_too_large, limit)};
}

Failure unsupported_media(Arg message) {
    return {415, message.text().empty() ? text::requests::unknown_format : message};
}

Failure invalid(const Resource &resource, Arg name, const Value &causes) {
    Value all = causes.is_object() ? make_json("[$]", causes) : causes;
    const bool is_list = all.size() != 1;
    std::string message =
        cat(resource.kind, resource.group.empty() ? "" : ".", resource.group, " \"", name, "\" is invalid: ");
    // The message and the Status that contains it.
    K32_TRY(check_memory(3 * all.dump_size()));
    const char *separator = is_list ? "[" : "";
    for (const Value &one : all) {
        message += cat(std::exchange(separator, ", "), one["field"], ": ", one["message"]);
    }
    message += is_list ? "]" : "";
    return Failure(422, message)
        .with_details(make_json("{name:$,group:?,kind:$,causes:$}", name.text(), resource.group,
                                resource.kind, std::move(all)));
}

Failure invalid(const char *kind, Arg name, const Value &causes) {
    return invalid(unlisted_resource(kind), name, causes);
}

Failure unprocessable(Arg message) {
    return {422, message};
}

Failure too_many_requests(Arg message, uint32_t retry_after_s) {
    return Failure(429, message)
        .with_details(make_json("{retryAfterSeconds:$}", retry_after_s))
        .with_header("Retry-After", retry_after_s);
}

Failure storage_full(Arg message) {
    return Failure(500, message).with_reason("StorageFull");
}

Failure internal(Arg message) {
    return Failure(500, say(text::requests::internal, message))
        .with_details(make_json("{causes:[{message:$}]}", message));
}

Failure unavailable(Arg message, uint32_t retry_after_s) {
    Failure failure(503, message);
    return retry_after_s == 0 ? std::move(failure)
                              : std::move(failure).with_header("Retry-After", retry_after_s);
}

Failure timeout(Arg message) {
    return Failure(504, message).with_details(Value::object());
}

Failure failure_of(const Error &error) {
    switch (error.kind()) {
    case ErrorKind::none:
        return {};
    case ErrorKind::memory:
        return out_of_memory();
    case ErrorKind::full:
        return storage_full(error.text());
    case ErrorKind::argument:
        return bad_request(error.text());
    case ErrorKind::refused:
        return unprocessable(error.text());
    case ErrorKind::conflict:
        return {409, error.text()};
    default:
        return internal(error.text());
    }
}

} // namespace kube32::api
