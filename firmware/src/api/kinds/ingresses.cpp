// Rules of Ingress and IngressClass.
#include "kinds.hpp"

namespace kube32::api {
namespace {

constexpr std::string_view class_annotation = "kubernetes.io/ingress.class";
constexpr size_t controller_chars = 250;

void default_ingress(Value &ingress) {
    ensure_object(ingress, "spec");
    ensure_object(ingress, "status.loadBalancer");
}

// If several classes are the default, the newest one counts.
Failure choose_ingress_class(Call &call, Value &ingress) {
    if (ingress["spec"].has("ingressClassName") || annotation(ingress, class_annotation)) {
        return {};
    }
    std::string newest;
    for (const Value &each : call.cluster.list(Kind::IngressClass)) {
        const std::string_view created = each.str("metadata.creationTimestamp");
        if (annotation(each, default_ingress_class) == "true" && created >= newest) {
            newest = created;
            ingress.set_at("spec.ingressClassName", name_of(each));
        }
    }
    return {};
}

void check_ingress_host(const Cursor &host) {
    if (addresses::is_ip(host->str())) {
        host.invalid(validation::host_ip);
    } else {
        host.check(contains(host->str(), "*") ? syntax::wildcard : syntax::subdomain, host->str());
    }
}

void check_ingress_path(const Cursor &path, bool is_implementation_specific) {
    const std::string_view value = path->str();
    if (!value.starts_with('/') && !(is_implementation_specific && value.empty())) {
        path.invalid(value, validation::ingress_path);
    }
    if (is_implementation_specific) {
        return;
    }
    for (const std::string_view part : admission::ingress_path_parts) {
        if (contains(value, part)) {
            path.invalid(say(validation::ingress_contains, part));
        }
    }
    for (const std::string_view end : admission::ingress_path_ends) {
        if (value.ends_with(end)) {
            path.invalid(say(validation::ingress_ends, end));
        }
    }
}

void check_backend(const Cursor &backend) {
    const Cursor service = backend["service"], name = service["port.name"], number = service["port.number"];
    if (service.exists() == backend->has("resource")) {
        return backend.invalid("",
                               service.exists() ? validation::ingress_backends : validation::ingress_backend);
    }
    service["name"].check_if_set(syntax::service);
    if (*name && *number) {
        backend.invalid("", validation::ingress_ports);
    } else if (*name || *number) {
        check_port_reference(*name ? name : number);
    } else if (service.exists()) {
        backend.required(validation::ingress_port_none);
    }
}

void check_ingress(const Cursor &ingress, const Value &old) {
    const Cursor spec = ingress["spec"], class_name = spec["ingressClassName"];
    if (spec->has("defaultBackend")) {
        check_backend(spec["defaultBackend"]);
    } else if (!spec->at("rules")) {
        spec.invalid(nullptr, validation::ingress_empty);
    }
    for (const Cursor &rule : spec.each("rules")) {
        if (rule->at("host")) {
            check_ingress_host(rule["host"]);
        }
        for (const Cursor &route : rule.each("http.paths")) {
            check_ingress_path(route["path"], route->is("pathType", "ImplementationSpecific"));
            check_backend(route["backend"]);
        }
    }
    for (const Cursor &tls : spec.each("tls")) {
        for (const Cursor &host : tls.each("hosts")) {
            check_ingress_host(host);
        }
        tls["secretName"].check_if_set(syntax::subdomain);
    }
    class_name.check_if_set(syntax::subdomain);
    if (!old && *class_name && annotation(*ingress, class_annotation)) {
        ingress["metadata.annotations"].entry(class_annotation).invalid(validation::ingress_class_both);
    }
    check_event_stream(ingress, old);
}

void check_ingress_class(const Cursor &object, const Value &old) {
    const Cursor controller = object["spec.controller"];
    controller.check_set();
    if (count_chars(controller->str()) > controller_chars) {
        controller.too_long(controller_chars);
    } else {
        controller.check_if_set(syntax::prefixed_path);
    }
    if (old) {
        controller.check_unchanged(old.at("spec.controller"));
    }
}

} // namespace

const Strategy ingress_strategy{
    .set_defaults = default_ingress, .complete = choose_ingress_class, .check = check_ingress};
const Strategy ingress_class_strategy{.check = check_ingress_class};

} // namespace kube32::api
