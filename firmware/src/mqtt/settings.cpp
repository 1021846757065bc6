#include "settings.hpp"

#include "kube32/formats/base64.hpp"
#include "kube32/formats/strings.hpp"
#include "kube32/generated/api_mqtt.hpp"
#include "kube32/generated/messages_mqtt.hpp"

namespace kube32::mqtt {

namespace {

bool has_only(std::string_view text, std::string_view others) {
    for (const char c : text) {
        const bool is_letter = (c | 0x20) >= 'a' && (c | 0x20) <= 'z';
        if (!is_letter && (c < '0' || c > '9') && others.find(c) == std::string_view::npos) {
            return false;
        }
    }
    return !text.empty();
}

std::string setting(const Value &data, const char *key, std::string_view otherwise = {}) {
    const std::string found = base64::decode(data[key].str()).value_or("");
    return found.empty() ? std::string(otherwise) : found;
}

// 0 unless it is a number from 1 to `most`.
uint16_t number_up_to(std::string_view digits, int64_t most) {
    const int64_t number = parse_integer(digits).value_or(0);
    return number < 0 || number > most ? 0 : uint16_t(number);
}

} // namespace

bool is_word(std::string_view text, std::string_view others) {
    return text.size() <= contract::name_bytes && has_only(text, others);
}

bool Settings::read_url() {
    constexpr size_t host_bytes = 253;
    std::string_view rest = url;
    is_secure = consume(rest, "mqtts://");
    if (!is_secure && !consume(rest, "mqtt://")) {
        return false;
    }
    rest.remove_suffix(rest.ends_with('/'));
    const bool has_port = contains(rest, ":");
    host = consume_until(rest, ':');
    port = has_port ? number_up_to(rest, UINT16_MAX) : is_secure ? contract::tls_port : contract::port;
    return port != 0 && host.size() <= host_bytes && has_only(host, ".-_");
}

std::string Settings::read(const Value &data) {
    url = setting(data, "url");
    username = setting(data, "username");
    password = setting(data, "password");
    ca = setting(data, "ca.crt");
    cluster = setting(data, "cluster", contract::default_cluster);
    discovery_prefix = setting(data, "discovery-prefix", contract::default_discovery_prefix);
    keepalive_s =
        number_up_to(setting(data, "keepalive", decimal(contract::keepalive_s)), contract::keepalive_max_s);
    base = cat(contract::root, "/", cluster, "/");
    if (!read_url()) {
        const bool is_ipv6 = contains(url, "://[");
        url.clear(); // it may contain a password
        return say(is_ipv6 ? text::mqtt::no_ipv6 : text::mqtt::bad_url);
    }
    for (const Member &entry : data) {
        if (!WordList("url username password ca.crt cluster discovery-prefix keepalive").has(entry.key())) {
            return say(text::mqtt::unknown_key, entry.key());
        }
    }
    if (!is_word(cluster, "-")) {
        return say(text::mqtt::bad_name, "cluster", contract::name_bytes);
    }
    if (!is_word(discovery_prefix, "-_/")) {
        return say(text::mqtt::bad_prefix, contract::name_bytes);
    }
    if (keepalive_s == 0) {
        return say(text::mqtt::bad_keepalive, contract::keepalive_max_s);
    }
    if (username.size() > contract::credential_bytes || password.size() > contract::credential_bytes ||
        (username.empty() && !password.empty())) {
        return say(text::mqtt::bad_credentials, contract::credential_bytes);
    }
    return is_secure || ca.empty() ? "" : say(text::mqtt::ca_without_tls);
}

} // namespace kube32::mqtt
