// Warns of fields that are accepted but have no effect here, and of unknown annotations.
#include "checks.hpp"

#include "kube32/api/admission/modules.hpp"
#include "kube32/api/formats/devices.hpp"
#include "kube32/api/formats/needs.hpp"
#include "kube32/api/formats/sockets.hpp"
#include "kube32/generated/api_devices.hpp"
#include "kube32/generated/messages_devices.hpp"
#include "kube32/generated/messages_hardware.hpp"
#include "kube32/hardware/allocation.hpp"
#include "kube32/json/packed.hpp"
#include "kube32/wasm/grants.hpp"

namespace kube32::api {
namespace {

class IdleFinder {
  public:
    // Warnings in the array `known` are not repeated.
    IdleFinder(const Resource &resource, const Value &object, const Value &known);
    Diagnostics found;

  private:
    void warn(Arg message);
    void warn(const Text<1> &message, std::string_view name) { warn(say(message, name)); }
    [[gnu::noinline]] void warn(const Cursor &field, Arg why, bool is_partial = false);
    [[gnu::noinline]] void check_container(const Cursor &container);
    [[gnu::noinline]] void check_idle(const SchemaField &field, const Cursor &member);
    void check_fields(const Shape &shape, const Cursor &object);
    void check_annotations(const Value &carrier);
    void check_foreign_annotations(const Value &object);

    const Value &known_;
    const bool has_streams_;
    bool may_listen_ = false; // the container that is being checked has the capability SOCKETS
};

void IdleFinder::warn(Arg message) {
    if (!known_.contains(message)) {
        found.add(message);
    }
}

void IdleFinder::warn(const Cursor &field, Arg why, bool is_partial) {
    warn(say(is_partial ? text::warnings::limited_effect : text::warnings::no_effect, field.path(), why));
}

// Warns of the values that a schema cannot mark. No pod uses more than one core, so such a limit holds.
void IdleFinder::check_container(const Cursor &container) {
    constexpr int64_t core_millis = 1000;
    const Cursor command = container["command"];
    if (const std::string_view program = after_last(command->item(0).str(), '/');
        admission::shells.has(program)) {
        warn(command, say(text::warnings::no_shell, program));
    }
    const int64_t millis = amounts(container->at("resources.limits"))["cpu"].integer();
    if (millis > 0 && millis < core_millis) {
        warn(container["resources.limits.cpu"], text::warnings::cpu_limit, true);
    }
    const Cursor added = container["securityContext.capabilities.add"];
    for (const Cursor &name : Cursor::Items(added)) {
        if (wasm::grant_for(abi::GrantSource::capabilities, name->str()) == abi::Grant::none) {
            warn(name, text::warnings::capability);
        }
    }
}

// An empty value asks for nothing. `false` does ask for something if `true` needs no warning.
void IdleFinder::check_idle(const SchemaField &field, const Cursor &member) {
    const WordList quiet = field.idle_unless();
    const bool is_set = *member || (member->is_bool() && quiet.has("true"));
    if (is_set && (quiet.empty() || !quiet.has(member->dump()))) {
        warn(member, field.idle(), field.is_partial());
    }
}

void IdleFinder::check_fields(const Shape &shape, const Cursor &object) {
    if (shape.name() == std::string_view("Container")) {
        check_container(object);
        may_listen_ = sockets::is_granted(*object);
    }
    for (const SchemaField &field : shape.fields()) {
        if (field.idle().empty() && !field.shape()) {
            continue;
        }
        const Cursor member = object[field.name()];
        if (!member.exists() || (may_listen_ && field.name() == std::string_view("hostPort"))) {
            continue;
        }
        if (!field.idle().empty()) {
            check_idle(field, member);
        } else if (field.type.is_list()) {
            for (const Cursor &item : Cursor::Items(member)) {
                check_fields(*field.shape(), item);
            }
        } else {
            check_fields(*field.shape(), member);
        }
    }
}

// Why an annotation has no effect; null if it has one or is unknown. Names of buses end in a number.
Value idle_reason(const Member &member) {
    const Value reasons = Value::wrap(admission::idle_annotations);
    const std::string_view name = member.key();
    const Value &of_value = reasons[cat(name, "=", member)];
    return reasons[name] ? reasons[name]
           : of_value    ? of_value
                         : reasons[name.substr(0, name.find_last_not_of("0123456789") + 1)];
}

void IdleFinder::check_annotations(const Value &carrier) {
    for (const Member &member : carrier.at("metadata.annotations")) {
        const std::string_view name = member.key();
        if (!before_first(name, '/').ends_with("kube32.io") || is_pin(name)) {
            continue;
        }
        if (name == names::ann_event_stream && has_streams_) {
            if (contains(member.str(), names::telemetry_topic)) {
                warn(say(text::warnings::limited_effect, name, text::warnings::telemetry));
            }
        } else if (const Value why = idle_reason(member)) {
            warn(say(text::warnings::annotation_idle, name, why));
        } else if (!admission::known_annotations.has(name)) {
            warn(text::warnings::annotation, name);
        }
    }
}

// An annotation of an Ingress or a LoadBalancer is usually meant for a controller that Kube32 does not have.
void IdleFinder::check_foreign_annotations(const Value &object) {
    for (const Member &member : object.at("metadata.annotations")) {
        bool is_known = before_first(member.key(), '/').ends_with("kube32.io");
        for (const std::string_view start : admission::record_annotations) {
            is_known = is_known || member.key().starts_with(start);
        }
        if (!is_known) {
            warn(text::warnings::annotation, member.key());
        }
    }
}

// Whether the new pod of a rollout would wait for pins that the old one holds.
bool waits_for_own_pins(const Value &spec) {
    const Value &surge = spec.at("strategy.rollingUpdate.maxSurge");
    if (!surge || surge == "0%") {
        return false;
    }
    const std::string text = spec["template"].dump();
    PackedJson json;
    return !PackedJson::parse(text, json) && hardware::request_of(json.root()).needs_pins();
}

// A push button on GPIO 0 does not count, because that is what boards have there.
bool uses_strapping_pin(const Value &spec, std::string_view pin) {
    bool is_used = spec.at("i2c.sda").str() == pin || spec.at("i2c.scl").str() == pin;
    for (const Value &each : spec["pins"]) {
        is_used = is_used || each.str() == pin;
    }
    return is_used && !(pin == "0" && spec["driver"] == "button" && !spec["config"].has("class"));
}

// Whether the spec of a Device or a pod names that pin. A UART on it does not count.
bool uses_boot_driven_pin(const Value &spec) {
    bool is_used = false;
    for (const Value &pin : spec["pins"]) {
        is_used = is_used || pin.str() == devices::boot_driven_pin;
    }
    const std::string suffix = cat("/gpio-", devices::boot_driven_pin);
    for (const Value &container : spec["containers"]) {
        for (const char *kind : {"limits", "requests"}) {
            for (const Member &amount : container["resources"][kind]) {
                is_used = is_used || amount.key().ends_with(suffix);
            }
        }
    }
    return is_used;
}

IdleFinder::IdleFinder(const Resource &resource, const Value &object, const Value &known)
    : known_(known), has_streams_(resource.id == Kind::Ingress || resource.id == Kind::Service) {
    Problems unused;
    check_fields(shape_of(resource), Cursor(unused, object));
    const Value &pod_template = object.at("spec.template");
    if (resource.id == Kind::Deployment && waits_for_own_pins(object["spec"])) {
        warn(text::hardware::rolling_update);
    }
    check_annotations(object);
    check_annotations(pod_template);
    if (resource.id == Kind::Namespace) {
        for (const Member &label : labels_of(object)) {
            if (label.key().starts_with("pod-security.kubernetes.io/") && label.key() != pod_security_label) {
                warn(text::warnings::label, label.key());
            }
        }
    } else if (resource.id == Kind::Ingress) {
        check_foreign_annotations(object);
    } else if (resource.id == Kind::Service && object.is("spec.type", "LoadBalancer") &&
               !object.at("spec.loadBalancerClass")) {
        check_foreign_annotations(object);
        warn(text::warnings::load_balancer);
    }
    if (resource.id == Kind::Device) {
        for (const Member &pin : Value::wrap(devices::strapping_pins)) {
            if (uses_strapping_pin(object["spec"], pin.key())) {
                warn(say(text::devices::strapping, pin.key(), pin));
            }
        }
    }
    const bool has_own_pins = resource.id == Kind::Device || resource.id == Kind::Pod;
    if (uses_boot_driven_pin((has_own_pins ? object : pod_template)["spec"])) {
        warn(text::devices::driven_at_boot, devices::boot_driven_pin);
    }
}

} // namespace

void warn_of_no_effect(const Resource &resource, const Value &old, const Value &object, Value &warnings) {
    const IdleFinder before(resource, old, Value::none());
    IdleFinder(resource, object, before.found.kept()).found.append_to(warnings);
}

} // namespace kube32::api
