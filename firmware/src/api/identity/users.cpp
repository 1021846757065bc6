// /apis/kube32.io/v1/users. POST issues a certificate, or a token if there is no certificate request; GET
// lists users; DELETE revokes a credential.
#include "kube32/api/identity/access.hpp"
#include "kube32/api/rbac.hpp"
#include "kube32/generated/limits.hpp"
#include "kube32/generated/messages.hpp"
#include "kube32/generated/names.hpp"

#include <algorithm>

namespace kube32::api {

namespace {

constexpr std::string_view reserved_prefix = "system:";
constexpr uint32_t user_chars = limits::user_name_chars;

bool is_letter_or_digit(char c) {
    return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
}

bool is_user_name(std::string_view name, std::string_view marks) {
    return !name.empty() && name.size() <= user_chars && is_letter_or_digit(name.front()) &&
           is_letter_or_digit(name.back()) && std::all_of(name.begin(), name.end(), [marks](char c) {
               return is_letter_or_digit(c) || marks.find(c) != marks.npos;
           });
}

Failure check_user_names(const Subject &user) {
    if (user.user.starts_with(reserved_prefix)) {
        return Failure(422, say(text::answers::user_reserved, user.user));
    }
    if (!is_user_name(user.user, "._@-")) {
        return Failure(422, say(text::answers::user_name, user.user, user_chars));
    }
    if (user.groups.size() > limits::user_groups) {
        return Failure(422, say(text::answers::user_groups, uint32_t(limits::user_groups)));
    }
    for (const Value &group : user.groups) {
        if (group.str().starts_with(reserved_prefix) && group != names::group_masters) {
            return Failure(422, say(text::answers::user_reserved, group));
        }
        if (!is_user_name(group.str(), "._@:-")) {
            return Failure(422, say(text::answers::user_group, group, user_chars));
        }
    }
    return {};
}

Failure parse_user(const Call &call, const Value &body, Subject &into) {
    const Value &spec = body["spec"];
    if (!body.at("metadata.name").is_string() || (body.has("spec") && !spec.is_object())) {
        return bad_request(say(text::answers::user_body, "metadata.name, and spec as an object"));
    }
    into.user = name_of(body);
    into.groups = Value::array();
    bool is_typed = (!spec.has("request") || spec["request"].is_string()) &&
                    (!spec.has("groups") || spec["groups"].is_array());
    for (const Value &group : spec["groups"]) {
        is_typed = is_typed && group.is_string();
        if (into.groups.size() <= limits::user_groups && !into.groups.contains(group)) {
            into.groups.push(group);
        }
    }
    if (!is_typed) {
        return bad_request(
            say(text::answers::user_body, "spec.groups as a list of strings and spec.request as a string"));
    }
    K32_TRY(check_user_names(into));
    if (!call.user.is_privileged()) { // holding a user's credential amounts to impersonation
        return forbidden(call);
    }
    const Value &users = call.cluster.credentials->users.all();
    if (!users.has(into.user) && users.size() >= limits::users) {
        return Failure(429, say(text::answers::user_full, uint32_t(limits::users)));
    }
    return {};
}

Value shown_user(std::string_view name, const Value &record,
                 const char *type = "{apiVersion:'kube32.io/v1',kind:'User'}") {
    Value user = make_json(type);
    user.update(make_json("{metadata:{name:$,creationTimestamp:?},spec:{groups:$},status:{credential:$}}",
                          name, record["created"], record["groups"],
                          record["serial"] ? "certificate" : "token"));
    return user;
}

Failure store_user(const Call &call, std::string_view name, const Value &record) {
    const bool is_revocation = call.cluster.credentials->users.all().has(name);
    if (const Error error = call.cluster.credentials->users.store(name, record)) {
        return internal(say(text::answers::user_failed, error.text()));
    }
    if (is_revocation) {
        call.end_requests_of(name);
    }
    return {};
}

Answer create_user(const Call &call, const Subject &user, const Certificate &certificate) {
    const std::string token = certificate.pem.empty() ? Credentials::new_token() : "";
    const bool is_replaced = call.cluster.credentials->users.all().has(user.user);
    const Value record = make_json("{groups:$,created:?,serial:?,token:?}", user.groups, now_rfc3339(),
                                   certificate.serial, token.empty() ? token : sha256_hex(token));
    K32_TRY(store_user(call, user.user, record));
    Value shown = shown_user(user.user, record);
    shown.set("status", make_json("{ca:$,replaced:$,certificate:?,token:?}", call.cluster.ca_pem, is_replaced,
                                  certificate.pem, token));
    return Answer(201, shown);
}

Answer read_or_delete_users(const Call &call) {
    if (call.verb != "get" && call.verb != "list" && call.verb != "delete") {
        return method_not_allowed();
    }
    Value users = call.cluster.credentials->users.all();
    if (call.name.empty()) {
        users.sort();
        Value items = Value::array();
        for (const Member &record : users) {
            items.push(shown_user(record.key(), record, "{}"));
        }
        return Answer(200,
                      make_json("{apiVersion:'kube32.io/v1',kind:'UserList',metadata:{},items:$}", items));
    }
    const Value details = make_json("{name:$,group:'kube32.io',kind:'users'}", call.name);
    if (!users.has(call.name)) {
        return Failure(404, say(text::answers::user_unknown, call.name)).with_details(details);
    }
    if (call.verb != "delete") {
        return Answer(200, shown_user(call.name, users[call.name]));
    }
    K32_TRY(store_user(call, call.name, Value::none()));
    return Answer(200, success(details));
}

} // namespace

async::Task<Answer> handle_users(Call &call) {
    if (call.verb != "create" || !call.name.empty()) {
        co_await call.cluster.ready();
        co_return read_or_delete_users(call);
    }
    Value body;
    K32_CO_TRY(co_await read_credential_request(call, "User", text::answers::user_body, body));
    const async::Turn::Taken turn = co_await call.cluster.credentials->issuing.take();
    Subject user;
    K32_CO_TRY(parse_user(call, body, user));
    Result<Certificate> certificate = Certificate();
    const std::string_view request = body.str("spec.request");
    if (!request.empty()) {
        certificate = co_await call.cluster.credentials->authority.sign(request, user);
    }
    if (!certificate) {
        co_return signing_failure(certificate.error());
    }
    co_await call.cluster.ready();
    co_return create_user(call, user, *certificate);
}

} // namespace kube32::api
