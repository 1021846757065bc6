#include "discovery.hpp"

#include "entities.hpp"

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

Value sensor_of(const Value &table, const Value &description, std::string_view name, const Value &declared) {
    const Value &around = table["value_template"], &described = description["readings"][name];
    const std::string_view unit = described.is_string() ? described.str() : "";
    Value fields = make_json("{name:$,value_template:$}", title_of(name, table["suffixes"]),
                             cat(around.item(0), name, around.item(1)));
    fields.update(table["units"].has(unit)
                      ? table["units"][unit]
                      : make_json("{unit_of_measurement:$,state_class:'measurement'}", unit));
    fields.update(table["readings"][cat(name, " ", unit)]);
    fields.update(table["levels"][declared.is("total", false) ? unit : description["levels"][name].str()]);
    if (declared.has("total") || table["measured_classes"].contains(declared["class"])) {
        fields.set("state_class", declared["total"] ? "total_increasing" : "measurement");
    }
    return fields;
}

std::string with_replaced(std::string_view text, char mark, std::string_view replacement) {
    std::string result;
    for (const char &character : text) {
        result += character == mark ? replacement : std::string_view(&character, 1);
    }
    return result;
}

// Adds the fields that the contract gives a type, or a feature with this reading.
void fill_fields(Value &fields, const Value &table, const Value &kind, const Value &entity,
                 std::string_view name, const Value &declared) {
    const bool is_temperature = entity["type"] == "climate" || declared["class"] == "temperature";
    for (const Member &field : kind["fields"]) {
        std::string text = with_replaced(field.str(), '@', table.str("value"));
        text = with_replaced(text, '$', name);
        text = with_replaced(text, '&', entity.str("name"));
        text = with_replaced(text, '^', entity.str("prefix"));
        if (kind["rounds"] == field.key() && is_temperature && declared["step"]) {
            const std::string least = declared.has("min") ? declared["min"].dump() : "0";
            const std::string grid = cat("[", least, ",", declared["step"].dump(), "]");
            text = cat(with_replaced(table.str("rounding"), '$', grid), text);
        }
        fields.set(field.key(), field.is_null() ? Arg(nullptr) : Arg(text));
    }
    for (const Member &member : kind["members"]) {
        if (declared.has(member.key())) {
            fields.set(member, declared[member.key()]);
        }
    }
}

Value fields_of(const Value &sensors, const Description &description, const Value &entity) {
    const std::string_view name = entity.str("name");
    const Value &table = description.table(), &type = entity["type"], &declared = entity["declared"];
    const Value &kind = table["types"][type];
    const bool is_button = type == "button", is_number = type == "number";
    Value fields = is_button ? make_json("{name:$}", title_of(name, Value::none()))
                             : sensor_of(sensors, description.body(), name, declared);
    if (type != "sensor") {
        fields = make_json("{name:$,unit_of_measurement:?}", fields["name"],
                           is_number ? fields["unit_of_measurement"] : Value::none());
    }
    fill_fields(fields, table, table, entity, name, declared);
    fill_fields(fields, table, kind, entity, name, declared);
    for (const Member &feature : entity["features"]) {
        fill_fields(fields, table, kind["features"][feature.key()], entity, feature.str(),
                    description.declared(feature.str()));
    }
    const bool is_dimmer = kind["main"] == name && entity["features"].has(kind.str("dims"));
    if (is_dimmer && description.can_set("over_s")) {
        fill_fields(fields, table, kind["fades"], entity, name, Value::none());
    }
    const bool is_alone = description.body()["readings"].size() == 1 && !is_button;
    if (kind["main"] == name || (is_alone && (is_number || declared.has("class")))) {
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
    static const std::string table = inflated(contract::discovery); // the result points into it
    const Value sensors = Value::wrap(table);
    const Description described(description);
    Value found = Value::object();
    size_t count = 0;
    for (const Value &entity : described.entities()) {
        if (count == contract::entities || !is_word(entity.str("name"), "_-")) {
            is_complete = false;
            continue;
        }
        count++;
        Value fields = fields_of(sensors, described, entity);
        const Value component = fields.take("component");
        found.set(cat(component ? component : entity["type"], "/", entity["name"]), std::move(fields));
    }
    return found;
}

std::string config_topic(const Settings &settings, std::string_view key, std::string_view entity) {
    return cat(settings.discovery_prefix, "/", before_first(entity, '/'), "/", node_id(settings), "/",
               object_id(key), "_", after_last(entity, '/'), "/config");
}

std::string config_payload(const Settings &settings, std::string_view key, std::string_view driver,
                           const Member &entity, bool has_own_driver) {
    const std::string_view component = before_first(entity.key(), '/');
    const std::string id = cat(node_id(settings), "_", object_id(key)), topic = cat(settings.base, key);
    const bool outlasts_sensors = has_own_driver && WordList(contract::output_types).has(component);
    Value config = make_json(
        "{unique_id:$,availability:[{topic:$},{topic:$}],availability_mode:'all',"
        "device:{identifiers:[$],name:$,model:$},origin:{name:'Kube32'},state_topic:?,command_topic:?}",
        cat(id, "_", after_last(entity.key(), '/')), cat(settings.base, "status"),
        cat(topic, outlasts_sensors ? "/responding" : "/availability"), id,
        key.starts_with("default/") ? after_last(key, '/') : key, driver,
        component == "button" ? "" : cat(topic, "/state"),
        component.ends_with("sensor") ? "" : cat(topic, "/set"));
    for (const Member &field : entity) {
        if (field.key().ends_with("_topic")) {
            config.set(field.key(), cat(topic, "/", field));
        } else {
            config.set(field.key(), field);
        }
    }
    return config.dump();
}

} // namespace kube32::mqtt
