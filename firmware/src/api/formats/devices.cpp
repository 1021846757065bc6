#include "kube32/api/formats/devices.hpp"

#include "kube32/api/objects.hpp"
#include "kube32/generated/api_devices.hpp"
#include "kube32/generated/names.hpp"

namespace kube32::api::devices {

Value built_in_drivers() {
    static const std::string text = inflated(drivers); // the result points into it
    return Value::wrap(text);
}

Value built_in_of(const Value &spec) {
    const Value entry = built_in_drivers()[spec["driver"]];
    return entry["yields_to_image"] && spec["image"] ? Value() : entry;
}

Value driver_of(const Value &device) {
    Value driver = Value::wrap(defaults);
    driver.update(built_in_of(device["spec"]));
    return driver;
}

bool is_own_driver(const Value &pod) {
    const Value &owner = controller_of(pod), &driver = labels_of(pod)[names::label_driver];
    if (!owner.is("kind", "Device") || !owner.is("apiVersion", "kube32.io/v1") ||
        name_of(pod) != cat(owner["name"], "-driver") || !driver) {
        return false;
    }
    return !built_in_drivers().has(driver) ||
           !pod.at("spec.containers").item(0).is("image", cat(names::image_driver, driver));
}

Value service_spec(std::string_view name) {
    return make_json("{selector:{$:$},ports:[{name:'http',port:80,protocol:'TCP',targetPort:'http'}]}",
                     names::label_device, name);
}

Value i2c_of(const Value &device) {
    Value i2c = device.at("spec.i2c");
    if (const Value address = driver_of(device)["address"]; address || !i2c.is_null()) {
        i2c.set_default("bus", 0);
        i2c.set_default("address", address);
        if (Value *mux = i2c.edit_if("mux")) {
            mux->set_default("address", first_mux_address);
        }
    }
    return i2c;
}

std::string variable_name(const char *prefix, std::string_view key) {
    std::string name = cat(prefix, key);
    for (char &c : name) {
        c = c == '-' || c == '.' ? '_' : c >= 'a' && c <= 'z' ? char(c - 'a' + 'A') : c;
    }
    return name;
}

} // namespace kube32::api::devices
