// TokenRequests.
#include "account_tokens.hpp"

#include "kube32/generated/limits.hpp"
#include "kube32/generated/names.hpp"
#include "kube32/json/text.hpp"

#include <algorithm>

namespace kube32::kubelet {

namespace {

// As other kubelets do: after this part of a token's life.
constexpr uint64_t used_percent = 80;
constexpr uint64_t most_ms = 24 * 3600 * 1000;

std::pair<std::string, std::string> key_of(const client::Object &pod, std::string audience,
                                           uint64_t seconds) {
    audience += ' ';
    Field(static_cast<unsigned long long>(seconds)).append_to(audience);
    return {pod.uid(), std::move(audience)};
}

std::string request_for(const client::Object &pod, std::string_view audience, uint64_t seconds) {
    JsonText text;
    text.json.begin_object();
    text.put("apiVersion", "authentication.k8s.io/v1");
    text.put("kind", "TokenRequest");
    text.begin("spec");
    text.json.name("audiences");
    text.json.begin_array();
    if (!audience.empty()) {
        text.json.string(audience);
    }
    text.json.end_array();
    text.json.name("expirationSeconds");
    text.json.number(seconds);
    text.begin("boundObjectRef");
    text.put("kind", "Pod");
    text.put("apiVersion", "v1");
    text.put("name", pod.name());
    text.put("uid", pod.uid());
    text.json.end_object();
    text.json.end_object();
    text.json.end_object();
    return text.take();
}

} // namespace

async::Task<bool> AccountTokens::wants_one(client::ObjectPtr pod, std::string account) {
    constexpr std::string_view field = "automountServiceAccountToken";
    if (const JsonView wanted = (*pod)["spec"][field]) {
        co_return !wanted.is("false");
    }
    const client::Answer found =
        co_await api_.get(client::path_of("v1", pod->namespace_(), "serviceaccounts", account));
    co_return found.ok() && found.object != nullptr && !(*found.object)[field].is("false");
}

async::Task<std::string> AccountTokens::token(client::ObjectPtr pod) {
    const std::string account = (*pod)["spec"]["serviceAccountName"].text(names::service_account);
    const bool is_known = known_.count(key_of(*pod, std::string(), limits::token_seconds)) != 0;
    const bool wants = is_known || co_await wants_one(pod, account);
    std::string why;
    std::string found;
    if (wants) {
        found = co_await token_for(pod, std::string(), limits::token_seconds, why);
    }
    co_return found;
}

async::Task<std::string> AccountTokens::token_for(client::ObjectPtr pod, std::string audience,
                                                  uint64_t seconds, std::string &why) {
    const auto key = key_of(*pod, audience, seconds);
    if (const auto known = known_.find(key);
        known != known_.end() && loop_.now_ms() < known->second.renew_at_ms) {
        co_return known->second.token;
    }
    const std::string account = (*pod)["spec"]["serviceAccountName"].text(names::service_account);
    const std::string path = client::path_of("v1", pod->namespace_(), "serviceaccounts", account) + "/token";
    const client::Answer made = co_await api_.create(path, request_for(*pod, audience, seconds));
    if (!made.ok() || made.object == nullptr) {
        why = made.why;
        const auto known = known_.find(key); // it is renewed when the API server is back
        co_return made.status == 0 && known != known_.end() ? known->second.token : std::string();
    }
    Known known{(*made.object)["status"]["token"].text(),
                loop_.now_ms() + std::min(seconds * 10 * used_percent, most_ms)};
    known_[key] = known;
    co_return known.token;
}

void AccountTokens::forget(const std::string &uid) {
    for (auto entry = known_.begin(); entry != known_.end();) {
        entry = entry->first.first == uid ? known_.erase(entry) : std::next(entry);
    }
}

} // namespace kube32::kubelet
