#include "discovery.hpp"

#include "kube32/formats/strings.hpp"
#include "kube32/generated/api_mqtt.hpp"

#include <algorithm>

namespace kube32::mqtt {

namespace {

// "temperature_c" becomes "Temperature".
std::string title_of(std::string_view name, const Value &suffixes) {
    const size_t last = name.rfind('_');
    const bool has_unit = last != name.npos && last > 0 && suffixes.contains(name.substr(last + 1));
    std::string title(has_unit ? name.substr(0, last) : name);
    std::ranges::replace(title, '_', ' ');
    title[0] = char(title[0] >= 'a' ? title[0] - 'a' + 'A' : title[0]);
    return title;
}

Value sensor_of(const Value &table, std::string_view name, std::string_view unit) {
    const Value &around = table["value_template"];
    Value fields = make_json("{name:$,value_template:$}", title_of(name, table["suffixes"]),
                             cat(around.item(0), name, around.item(1)));
    fields.update(table["units"].has(unit)
                      ? table["units"][unit]
                      : make_json("{unit_of_measurement:$,state_class:'measurement'}", unit));
    fields.update(table["readings"][cat(name, " ", unit)]);
    return fields;
}

// A sensor, or a number if the reading has a range and can be set.
Value reading_of(const Value &table, const Value &description, const Member &reading, const Value &set) {
    const std::string_view name = reading.key();
    Value fields = sensor_of(table, name, reading.is_string() ? reading.str() : "");
    fields.update(table["levels"][description["levels"][name].str()]);
    const Value &limits = description["ranges"][name], &kind = description["classes"][name];
    const bool is_number = limits.is_object() && set.has(name);
    if (is_number) {
        const Value &around = table["number_command"];
        fields =
            make_json("{name:$,value_template:$,unit_of_measurement:?,component:'number',command_template:$}",
                      fields["name"], fields["value_template"], fields["unit_of_measurement"],
                      cat(around.item(0), name, around.item(1)));
        for (const char *key : {"min", "max", "step"}) {
            if (limits.at(key).is_number()) {
                fields.set(key, limits.at(key));
            }
        }
    }
    if (kind.is_string()) {
        fields.set("device_class", kind);
        if (!is_number && table["measured_classes"].contains(kind)) {
            fields.set("state_class", "measurement");
        }
    }
    if ((is_number || kind.is_string()) && description["readings"].size() == 1) {
        fields.set("name", Value::none()); // the entity takes the Device's name
    }
    return fields;
}

std::string object_id(std::string_view key) {
    return cat(before_first(key, '/'), "_", after_last(key, '/'));
}

} // namespace

std::string node_id(const Settings &settings) {
    return cat(contract::root, "_", settings.cluster);
}

Value entities_of(const Value &description, bool &is_complete) {
    const Value table = Value::wrap(contract::discovery);
    const Value &readings = description["readings"];
    const Value &actions = description["actions"].is_array() ? description["actions"] : Value::none();
    const Value &set = actions.find("action", "set");
    const bool is_switch = readings["on"] == "bool" && set.has("on");
    const bool is_light = is_switch && readings.has("brightness_pct") && set.has("brightness_pct");
    Value found = Value::object();
    const auto admits = [&](std::string_view name) {
        const bool fits = found.size() < contract::entities && is_word(name, "_-");
        is_complete = is_complete && fits;
        return fits;
    };
    if (is_switch) {
        found.set(is_light ? "light/on" : "switch/on", table[is_light ? "light" : "switch"]);
    }
    for (const Member &reading : readings.is_object() ? readings : Value::none()) {
        const std::string_view name = reading.key();
        if (!(is_switch && name == "on") && !(is_light && name == "brightness_pct") && admits(name)) {
            Value fields = reading_of(table, description, reading, set);
            const Value component = fields.take("component");
            found.set(cat(component ? component.str() : "sensor", "/", name), fields);
        }
    }
    for (const Value &action : actions) {
        const std::string_view name = action["action"].str();
        if (action.size() == 1 && action["action"].is_string() && !(is_switch && name == "toggle") &&
            admits(name)) {
            found.set(cat("button/", name),
                      make_json("{name:$,payload_press:$}", title_of(name, Value::none()), action.dump()));
        }
    }
    return found;
}

std::string config_topic(const Settings &settings, std::string_view key, std::string_view entity) {
    return cat(settings.discovery_prefix, "/", before_first(entity, '/'), "/", node_id(settings), "/",
               object_id(key), "_", after_last(entity, '/'), "/config");
}

std::string config_payload(const Settings &settings, std::string_view key, std::string_view driver,
                           const Member &entity) {
    const std::string_view component = before_first(entity.key(), '/');
    const std::string id = cat(node_id(settings), "_", object_id(key)), topic = cat(settings.base, key);
    Value config = make_json(
        "{unique_id:$,availability:[{topic:$},{topic:$}],availability_mode:'all',"
        "device:{identifiers:[$],name:$,model:$},origin:{name:'Kube32'},state_topic:?,command_topic:?}",
        cat(id, "_", after_last(entity.key(), '/')), cat(settings.base, "status"),
        cat(topic, "/availability"), id, key.starts_with("default/") ? after_last(key, '/') : key, driver,
        component == "button" ? "" : cat(topic, "/state"),
        component.ends_with("sensor") ? "" : cat(topic, "/set"));
    config.update(entity);
    return config.dump();
}

} // namespace kube32::mqtt
