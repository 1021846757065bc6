// Rules of kinds that need few: Node, Event, ConfigMap, Secret, Lease, ServiceAccount, Module and budgets.
#include "kinds.hpp"

#include "kube32/formats/base64.hpp"

namespace kube32::api {
namespace {

// Offers extended resources that were added to the capacity, as kubelets do.
void default_node(Value &node) {
    const Value &offered = node.at("status.allocatable");
    for (const Member &amount : node.at("status.capacity")) {
        if (offered && contains(amount.key(), "/") && !offered.has(amount.key())) {
            node.edit_at("status.allocatable").set(amount.key(), amount);
        }
    }
}

void check_node(const Cursor &node, const Value &) {
    Value seen;
    for (const Cursor &taint : node.each("spec.taints")) {
        taint["key"].check_if_set(syntax::qualified_name);
        taint["value"].check_if_set(syntax::label_value);
        taint.check_unique(seen, cat(taint->at("key"), ":", taint->at("effect")));
    }
}

void default_event(Value &event) {
    ensure_object(event, "source");
}

void check_event(const Cursor &event, const Value &) {
    if (const Cursor space = event["involvedObject.namespace"]; *space && *space != namespace_of(*event)) {
        space.invalid(validation::event_namespace);
    }
}

void check_config_keys(const Cursor &data, const Value &taken = Value::none()) {
    for (const Member &member : *data) {
        const Cursor entry = data.entry(member.key());
        entry.check(syntax::config_key, member.key());
        if (taken.has(member.key())) {
            entry.invalid(member.key(), validation::config_key_twice);
        }
    }
}

void check_immutable_data(const Cursor &object, const Value &old) {
    for (const std::string_view part : WordList(old["immutable"] ? "immutable data binaryData" : "")) {
        if (const Cursor now = object[part]; !same_or_empty(*now, old[part])) {
            now.forbidden(validation::immutable_data);
        }
    }
}

void check_config_map(const Cursor &object, const Value &old) {
    check_config_keys(object["data"]);
    check_config_keys(object["binaryData"], object->at("data"));
    check_immutable_data(object, old);
}

void default_secret(Value &secret) {
    fill(secret, "type", "Opaque");
    for (const Member &member : secret.take("stringData")) {
        secret.edit("data").set(member.key(), base64::encode(member.str()));
    }
}

void check_secret(const Cursor &secret, const Value &old) {
    const Cursor data = secret["data"], type = secret["type"];
    check_config_keys(data);
    const Value required = Value::wrap(admission::secret_keys);
    for (const Value &key : required[*type]) {
        if (!data->has(key)) {
            data.entry(key.str()).required();
        }
    }
    if (*type == "kubernetes.io/basic-auth" && !data->has("username") && !data->has("password")) {
        data.entry("username").required();
        data.entry("password").required();
    } else if (*type == "kubernetes.io/service-account-token") {
        secret["metadata.annotations"].entry("kubernetes.io/service-account.name").check_set();
    }
    if (old) {
        type.check_unchanged(old["type"]);
        check_immutable_data(secret, old);
    }
}

void check_lease(const Cursor &lease, const Value &) {
    lease["spec.leaseDurationSeconds"].check_positive();
    lease["spec.leaseTransitions"].check_not_negative();
}

void default_module(Value &module) {
    ensure_object(module, "spec");
}

void default_budget(Value &budget) {
    fill(budget.edit("status"), admission::budget_status_defaults);
}

void check_budget(const Cursor &budget, const Value &) {
    const Cursor spec = budget["spec"], available = spec["minAvailable"],
                 unavailable = spec["maxUnavailable"];
    if (available.exists() && unavailable.exists()) {
        spec.invalid(validation::budget_both);
    }
    check_share(available, true);
    check_share(unavailable, true);
    check_selector(spec["selector"]);
}

} // namespace

const Strategy node_strategy{.set_defaults = default_node, .check = check_node};
const Strategy event_strategy{.created_by_update = true, .set_defaults = default_event, .check = check_event};
const Strategy config_map_strategy{.check = check_config_map};
const Strategy secret_strategy{.set_defaults = default_secret, .check = check_secret};
const Strategy lease_strategy{.created_by_update = true, .check = check_lease};
const Strategy service_account_strategy{.answers_deleted = true};
const Strategy module_strategy{.set_defaults = default_module};
const Strategy budget_strategy{.set_defaults = default_budget, .check = check_budget};

} // namespace kube32::api
