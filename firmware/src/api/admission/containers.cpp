// Validates the containers of a pod: names, environment, mounts, ports and resources.
#include "checks.hpp"

#include "kube32/formats/quantity.hpp"

namespace kube32::api {
namespace {

void check_one_source(const Cursor &field, WordList sources, Arg if_none) {
    size_t count = 0;
    for (const std::string_view source : sources) {
        count += field->has(source);
    }
    if (count != 1) {
        field.invalid("", count ? validation::env_from_many : if_none);
    }
}

void check_references_named(const Cursor &field, WordList references) {
    for (const std::string_view key : references) {
        if (const Cursor reference = field[key]; reference.exists()) {
            reference["name"].check_set();
        }
    }
}

void check_environment(const Cursor &container) {
    for (const Cursor &variable : container.each("env")) {
        variable["name"].check_if_set(syntax::env_name);
        const Cursor source = variable["valueFrom"];
        if (!source.exists()) {
            continue;
        }
        if (variable->at("value")) {
            source.invalid("", validation::value_from_both);
        }
        check_one_source(source, admission::env_value_sources, validation::value_from_none);
        check_downward_source(source, admission::env_field_paths);
        check_references_named(source, "configMapKeyRef secretKeyRef");
    }
    constexpr WordList references = "configMapRef secretRef";
    for (const Cursor &source : container.each("envFrom")) {
        check_one_source(source, references, validation::env_from_none);
        source["prefix"].check_if_set(syntax::env_name);
        check_references_named(source, references);
    }
}

void check_mounts(const Cursor &container, const Value &volumes) {
    Value seen;
    for (const Cursor &mount : container.each("volumeMounts")) {
        const Cursor name = mount["name"], path = mount["mountPath"];
        if (*name && !volumes.find("name", *name)) {
            name.not_found();
        }
        if (seen.contains(path->str())) {
            path.invalid(path->str(), validation::unique);
        } else if (contains(path->str(), ":")) {
            path.invalid(validation::path_colon);
        }
        seen.push(path->str());
        mount["subPath"].check_if_set(syntax::inner_path);
        mount["subPathExpr"].check_if_set(syntax::inner_path);
    }
}

void check_container_ports(const Cursor &container) {
    Value seen;
    for (const Cursor &port : container.each("ports")) {
        const Cursor name = port["name"];
        name.check_if_set(syntax::port_name);
        if (*name && !syntax::port_name(name->str())) {
            name.check_unique(seen);
        }
        port["containerPort"].check_between(1, highest_port);
        if (const Cursor host = port["hostPort"]; *host) {
            host.check_between(1, highest_port);
        }
    }
}

bool is_extended_resource(std::string_view name) {
    return contains(name, "/") && !consume(name, "kubernetes.io/");
}

bool is_device_resource(std::string_view name) {
    for (const std::string_view prefix : names::device_prefixes) {
        if (consume(name, prefix)) {
            return true;
        }
    }
    return false;
}

Value resource_name(std::string_view name) {
    Value broken = syntax::qualified_name(name);
    if (!broken && !admission::standard_resources.has(name) && !contains(name, "/") &&
        !consume(name, "hugepages-")) {
        broken.push(validation::resource_name);
    }
    return broken;
}

void check_amounts(const Cursor &amounts) {
    for (const Member &member : *amounts) {
        const Cursor field = amounts.entry(member.key());
        const Quantity amount = Quantity::of(member.str());
        field.check(resource_name, member.key());
        if (amount.whole < 0 || (amount.nanos && is_extended_resource(member.key()))) {
            field.invalid(amount.text(),
                          amount.whole < 0 ? validation::not_negative : validation::resource_integer);
        }
    }
}

void check_resources(const Cursor &container) {
    const Cursor caps = container["resources.limits"], requests = container["resources.requests"];
    check_amounts(caps);
    check_amounts(requests);
    for (const Member &request : *requests) {
        const std::string_view name = request.key();
        const Cursor limit = caps.entry(name);
        const bool is_extended = is_extended_resource(name);
        const auto order = Quantity::of(request.str()) <=> Quantity::of(limit->str());
        if (!limit.exists()) {
            // Upstream manifests ask for a board's hardware with requests alone.
            if (is_extended && !is_device_resource(name)) {
                limit.required(validation::request_no_limit);
            }
        } else if (is_extended ? order != 0 : order > 0) {
            requests.invalid(request,
                             say(is_extended ? validation::request_not_limit : validation::request_over_limit,
                                 name, *limit));
        }
    }
}

void check_container(const Cursor &container, const Value &pod, Value &seen_names) {
    const Cursor name = container["name"];
    if (*name) {
        name.check_unique(seen_names);
    }
    name.check_if_set(syntax::label);
    container["image"].check_set();
    check_environment(container);
    check_mounts(container, pod.at("spec.volumes"));
    check_container_ports(container);
    check_resources(container);
}

} // namespace

void check_containers(const Cursor &pod) {
    Value seen;
    for (const Cursor &container : pod.each("spec.initContainers")) {
        check_container(container, *pod, seen);
        container["restartPolicy"].check_unset(validation::sidecar);
        container["lifecycle"].check_unset(validation::init_only);
        for (const std::string_view probe : admission::probes) {
            container[probe].check_unset(validation::init_only);
        }
    }
    for (const Cursor &container : pod.each("spec.containers")) {
        check_container(container, *pod, seen);
        container["restartPolicy"].check_unset(validation::not_init_policy);
        check_probes(container);
    }
    pod["spec.ephemeralContainers"].check_unset(validation::no_ephemeral);
}

} // namespace kube32::api
