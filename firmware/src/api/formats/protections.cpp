#include "kube32/api/formats/protections.hpp"

#include "kube32/api/formats/sockets.hpp"
#include "kube32/generated/api_admission.hpp"
#include "kube32/generated/messages_protections.hpp"

namespace kube32::api {
namespace {

constexpr std::string_view mountable_secrets = "kubernetes.io/enforce-mountable-secrets";

bool has_word(std::string_view name, WordList words) {
    for (const std::string_view word : words) {
        if (contains(name, word)) {
            return true;
        }
    }
    return false;
}

bool restricts(std::string_view key, std::string_view value) {
    if (before_first(key, '/').ends_with("kube32.io")) {
        return false;
    }
    const std::string_view name = after_last(key, '/');
    if (name.ends_with("allow-http")) {
        return value != "true";
    }
    if (value == "0.0.0.0/0" && has_word(name, admission::allow_list_words)) {
        return false;
    }
    const bool names_author = contains(key, "author") && !contains(key, "authori");
    const bool is_guard = has_word(key, admission::proxy_words)
                              ? has_word(name, admission::guard_words)
                              : has_word(cat(".", key), admission::access_words) && !names_author;
    return is_guard && !has_word(name, admission::guard_exceptions) && !value.empty() &&
           !admission::open_values.has(value);
}

void add_annotations(const Value &object, Value &found) {
    for (const Member &member : object.at("metadata.annotations")) {
        if (restricts(ascii_lower(member.key()), ascii_lower(member.str()))) {
            found.set(cat("metadata.annotations[", member.key(), "]"), text::protections::annotation.text);
        }
    }
    found.sort();
}

void add_container(const Value &container, std::string_view path, Value &found) {
    for (const std::string_view probe : admission::probes) {
        for (const std::string_view handler : admission::unsupported_probes) {
            if (container[probe].has(handler)) {
                found.set(cat(path, ".", probe, ".", handler), text::protections::probe.text);
            }
        }
    }
    size_t index = 0;
    for (const Value &port : container["ports"]) {
        if (port["hostPort"] && port["hostIP"] && port["hostIP"] != "0.0.0.0" &&
            sockets::is_granted(container)) {
            found.set(cat(path, ".ports[", index, "].hostIP"), text::protections::host_ip.text);
        }
        index++;
    }
}

void add_pod(const Value &object, const char *path, Value &found) {
    for (const std::string_view part : WordList("initContainers containers")) {
        size_t index = 0;
        for (const Value &container : object.at(path)[part]) {
            add_container(container, cat(path, ".", part, "[", index++, "]"), found);
        }
    }
}

} // namespace

Value unenforced(Kind kind, const Value &object) {
    Value found;
    if (kind == Kind::Ingress) {
        add_annotations(object, found);
        if (object.at("spec.tls")) {
            found.set("spec.tls", text::protections::tls.text);
        }
    } else if (kind == Kind::Service && object.is("spec.type", "LoadBalancer")) {
        add_annotations(object, found);
        const char *path = "spec.loadBalancerSourceRanges";
        if (object.at(path) && !object.at(path).contains("0.0.0.0/0")) {
            found.set(path, text::protections::source_ranges.text);
        }
    } else if (kind == Kind::ServiceAccount) {
        if (WordList("true t 1").has(ascii_lower(annotation(object, mountable_secrets).str()))) {
            found.set(cat("metadata.annotations[", mountable_secrets, "]"),
                      text::protections::mountable_secrets.text);
        }
    } else if (kind == Kind::Pod) {
        add_pod(object, "spec", found);
    } else if (kind == Kind::Deployment || kind == Kind::DaemonSet || kind == Kind::Job) {
        add_pod(object, "spec.template.spec", found);
    }
    return found;
}

} // namespace kube32::api
