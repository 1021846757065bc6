#include "entities.hpp"

#include "kube32/formats/strings.hpp"
#include "kube32/generated/api_mqtt.hpp"

namespace kube32::mqtt {

namespace {

// Values point into the text, so it stays in RAM once a Device has been described.
Value entity_table() {
    static const std::string text = inflated(contract::entity_table);
    return Value::wrap(text);
}

const Value &object_or_none(const Value &value) {
    return value.is_object() ? value : Value::none();
}

bool is_valid_member(const Value &table, const Member &member) {
    if (member.key() == "options") {
        bool is_valid = member.is_array() && member.size() > 0;
        for (const Value &option : member) {
            is_valid = is_valid && option.is_string();
        }
        return is_valid;
    }
    if (table["numeric_members"].contains(member.key())) {
        return member.is_number();
    }
    return member.key() == "total" ? member.is_bool() : member.is_string();
}

Value entity_of(std::string_view type, std::string_view name, const Value &declared) {
    return make_json("{type:$,name:$,declared:?}", type, name, declared);
}

} // namespace

Description::Description(const Value &body) : body_(body), table_(entity_table()) {
    const Value &actions = body["actions"].is_array() ? body["actions"] : Value::none();
    settable_ = actions.find("action", "set");
    for (const Value &action : actions) {
        if (action.size() == 1 && action["action"].is_string()) {
            buttons_.push(action["action"]);
        }
    }
}

Value Description::declared(std::string_view name) const {
    Value found = object_or_none(body_["ranges"][name]);
    found.set("class", body_["classes"][name]);
    found.update(object_or_none(body_["entities"][name]));
    for (const Member &member : found.edit_each()) {
        if (!is_valid_member(table_, member)) {
            found.erase_member(member);
        }
    }
    return found;
}

bool Description::supports(const Value &kind, std::string_view name) const {
    if (kind["is_action"]) {
        return buttons_.contains(name);
    }
    for (const Value &action : kind["needs"]) {
        if (!buttons_.contains(action)) {
            return false;
        }
    }
    return body_["readings"].has(name) && (!kind["only_main"] || kind["main"] == name) &&
           (!kind["is_bool"] || body_["readings"][name] == "bool") &&
           (!kind["members"].has("options") || declared(name).has("options")) &&
           (kind["needs"] || kind["read_only"] || settable_.has(name));
}

void Description::add_features(Value &entity, const Value &kind, std::string_view name) const {
    const std::string prefix = kind["main"] == name ? "" : cat(name, "_");
    const bool is_dimmable = body_["dimmable"].is_array() && body_["dimmable"].contains(name);
    for (const Member &feature : kind["features"]) {
        std::string reading = cat(prefix, feature.key());
        if (!supports(feature, reading)) {
            if (!is_dimmable || kind["dims"] != feature.key()) {
                continue;
            }
            reading = cat(prefix, "brightness_pct");
        }
        entity.edit("features").set(feature.key(), reading);
    }
    if (kind.has("features")) {
        entity.set("prefix", prefix);
    }
}

Value Description::of_reading(std::string_view name) const {
    const Value own = declared(name);
    const Value &kind = table_["types"][own["type"]];
    Value entity = entity_of("sensor", name, own);
    if (kind && !kind["is_action"] && supports(kind, name)) {
        entity.set("type", own["type"]);
        add_features(entity, kind, name);
    } else if (name == "on" && supports(table_.at("types.switch"), name)) {
        if (!body_["entities"].has(name)) { // `classes` has those of sensors, which a switch cannot have
            entity.erase("declared");
        }
        const bool is_dimmable = supports(Value::none(), "brightness_pct");
        entity.update(make_json(is_dimmable ? "{type:'light',features:{brightness_pct:'brightness_pct'}}"
                                            : "{type:'switch'}"));
    } else if (body_["ranges"][name].is_object() && settable_.has(name)) {
        entity.set("type", "number");
    }
    return entity;
}

Value Description::entities() const {
    const Value &readings = object_or_none(body_["readings"]);
    Value found, taken_readings, taken_actions, inferred;
    for (const Member &reading : readings) {
        const Value entity = of_reading(reading.key());
        const Value &kind = table_["types"][entity["type"]];
        if (kind["main"] != reading.key()) {
            continue;
        }
        found.push(entity);
        taken_readings.push(reading.key());
        if (reading.key() == "on") {
            taken_actions.push("toggle");
        }
        for (const Value &action : kind["needs"]) {
            taken_actions.push(action);
        }
        for (const Value &name : entity["features"]) {
            (kind["features"][name]["is_action"] ? taken_actions : taken_readings).push(name);
        }
    }
    for (const Member &reading : readings) {
        const std::string_view name = reading.key();
        if (taken_readings.contains(name)) {
            continue;
        }
        const bool is_sensor = found.push(of_reading(name)).is("type", "sensor");
        const Value &control = table_["inferred"][settable_[name]];
        if (is_sensor && control && !body_["entities"].has(name) &&
            supports(table_["types"][control["type"]], name)) {
            inferred.push(entity_of(control.str("type"), name, control));
        }
    }
    for (const Value &name : buttons_) {
        if (!taken_actions.contains(name)) {
            found.push(entity_of("button", name.str(), readings.has(name) ? Value() : declared(name.str())));
        }
    }
    for (const Value &control : inferred) {
        found.push(control);
    }
    return found;
}

} // namespace kube32::mqtt
