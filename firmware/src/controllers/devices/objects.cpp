#include "objects.hpp"

#include "kube32/api/formats/devices.hpp"
#include "kube32/api/objects.hpp"
#include "kube32/controllers/device_labels.hpp"
#include "kube32/generated/messages_devices.hpp"
#include "kube32/generated/names.hpp"

namespace kube32::controllers::device {

using namespace api;

namespace {

Value dependent_metadata(const Value &device, const char *suffix) {
    const std::string_view name = name_of(device);
    return make_json("{name:$,namespace:$,labels:{$:$},ownerReferences:[{apiVersion:'kube32.io/v1',"
                     "kind:'Device',name:$,uid:$,controller:true,blockOwnerDeletion:true}]}",
                     cat(name, suffix), namespace_of(device), names::label_device, name, name,
                     uid_of(device));
}

Value driver_limits(const Value &spec, const Value &driver) {
    Value amounts = make_json("{memory:$,$:'1'}", (spec["memory"] ? spec : driver)["memory"],
                              names::resource_hardware_ipc);
    if (driver["resource"]) {
        amounts.set(driver["resource"], "1");
    }
    for (const Value &pin : spec["pins"]) {
        amounts.set(cat(driver["pin_resource"], Value(pin.integer() - driver["pin_range"].item(0).integer())),
                    "1");
    }
    return amounts;
}

Value driver_environment(const Value &device, const Value &i2c, const Value &interval_ms) {
    Value values = make_json("{'DEVICE_NAME':$,'DEVICE_NAMESPACE':$,'DEVICE_DRIVER':$,'DEVICE_TOPIC':$,"
                             "'DEVICE_INTERVAL_MS':$,'I2C_BUS':?,'I2C_ADDR':?}",
                             name_of(device), namespace_of(device), device.at("spec.driver"),
                             cat(names::device_topic_prefix, name_of(device)), interval_ms, i2c.str("bus"),
                             i2c["address"]);
    for (const Member &pin : device.at("spec.pins")) {
        values.set(devices::variable_name("PIN_", pin.key()), pin);
    }
    for (const Member &setting : device.at("spec.config")) {
        values.set(devices::variable_name("CONFIG_", setting.key()), setting);
    }
    for (const Member &reading : device.at("spec.calibration")) {
        Value entry = Value::wrap(R"({"offset":0,"from":[0,1],"to":[0,1]})");
        entry.update(reading);
        const Value &from = entry["from"], &to = entry["to"];
        values.set(devices::variable_name("CALIBRATION_", reading.key()),
                   cat(entry["offset"], ",", from.item(0), ",", from.item(1), ",", to.item(0), ",",
                       to.item(1), ",", entry["name"], ",", entry["unit"]));
        if (const Value &valid = entry["valid"]) {
            values.set(devices::variable_name("VALID_", reading.key()), join(valid, ","));
        }
    }
    Value variables = make_json("[{name:'NODE_NAME',valueFrom:{fieldRef:{fieldPath:'spec.nodeName'}}}]");
    for (const Member &value : values) {
        std::string escaped; // "$$" keeps the kubelet from expanding $(NAME) in a setting
        for (const char c : value.str()) {
            escaped.append(c == '$' ? 2 : 1, c);
        }
        variables.push(make_json("{name:$,value:$}", value.key(), escaped));
    }
    return variables;
}

// Grants the hardware, the Secret and the other Devices that the spec names.
void connect_own_driver(const Value &spec, Value &annotations, Value &container) {
    const auto grant = [&](const std::string &resource, const std::string &variable, const Value &value) {
        container.edit("resources").edit("limits").set(resource, "1");
        container.edit("env").push(make_json("{name:$,value:$}", variable, cat(value)));
    };
    if (spec.has("uart")) {
        Value uart = Value::wrap(R"({"port":1,"baud":9600})");
        uart.update(spec["uart"]);
        annotations.set(cat("kube32.io/uart-", uart["port"]),
                        cat("baud=", uart["baud"],
                            uart.has("tx") ? cat(",tx=", uart["tx"], ",rx=", uart["rx"]) : std::string()));
        grant(cat("esp32.io/uart-", uart["port"]), cat("UART", uart["port"], "_BAUD"), uart["baud"]);
    }
    for (const Member &settings : spec["hardware"]) {
        const std::string resource = cat("esp32.io/", settings.key());
        if (const Value &text = settings) {
            annotations.set(cat("kube32.io/", settings.key()), text);
            grant(resource, devices::variable_name("WIRING_", settings.key()), text);
        } else {
            container.edit("resources").edit("limits").set(resource, "1");
        }
    }
    for (const Member &pin : spec["adc"]) {
        grant(cat("esp32.io/adc1-channel-", Value(pin.integer() - 1)),
              devices::variable_name("PIN_", pin.key()), pin);
    }
    if (const Value &secret = spec.at("secret.name")) {
        container.set("envFrom", make_json("[{secretRef:{name:$}}]", secret));
    }
    std::string topics;
    for (const Value &name : spec["inputs"]) {
        topics += cat(topics.empty() ? "" : ",", names::device_topic_prefix, name);
    }
    if (!topics.empty()) {
        annotations.set(names::ann_topics, topics);
        container.set("securityContext", make_json("{capabilities:{add:['SERVICE_CALL']}}"));
    }
}

Value annotation_file(const char *path, std::string_view annotation) {
    return make_json("{path:$,fieldRef:{fieldPath:$}}", path,
                     cat("metadata.annotations['", annotation, "']"));
}

// As model/python_pods.py.
void mount_program(const Value &program, Value &pod, Value &container) {
    Value &annotations = pod.edit("metadata").edit("annotations");
    annotations.set(names::ann_python_code, program);
    annotations.set(names::ann_tick_interval, "100ms");
    container.set("volumeMounts", make_json("[{name:'python',mountPath:'/python'}]"));
    container.set("terminationMessagePolicy", "FallbackToLogsOnError");
    pod.edit("spec").set("volumes", make_json("[{name:'python',downwardAPI:{items:[$,$]}}]",
                                              annotation_file("code", names::ann_python_code),
                                              annotation_file("repl", names::ann_python_repl)));
}

} // namespace

Value service_of(const Value &device) {
    return make_json("{metadata:$,spec:$}", dependent_metadata(device, ""),
                     devices::service_spec(name_of(device)));
}

Value pod_of(const Value &device, const Value &last_node) {
    const Value &spec = device["spec"];
    const Value driver = devices::driver_of(device), i2c = devices::i2c_of(device);
    const Value &interval_ms = spec["intervalMs"] ? spec["intervalMs"] : driver["interval_ms"];
    Value metadata = dependent_metadata(device, "-driver");
    Value &labels = metadata.set("labels", labels_of(device));
    labels.set(names::label_device, name_of(device));
    labels.set(names::label_driver, spec["driver"]);
    labels.set(device_generation_label, device.str("metadata.generation"));
    Value &annotations = metadata.edit("annotations");
    annotations.set(names::ann_tick_interval, cat(interval_ms, "ms"));
    if (const Value &mux = i2c["mux"]; i2c) {
        annotations.set(names::ann_i2c_device,
                        cat("bus=", i2c["bus"], ",addr=", i2c["address"], mux ? ",mux=" : "", mux["address"],
                            mux ? ":" : "", mux["channel"],
                            i2c.has("sda") ? cat(",sda=", i2c["sda"], ",scl=", i2c["scl"]) : std::string()));
    }
    Value selector = spec["nodeSelector"];
    if (!selector || has_labels(labels_of(last_node), selector)) {
        selector.set("kubernetes.io/hostname", selector ? name_of(last_node) : spec.str("nodeName"));
    }
    Value container = make_json(
        "{name:'driver',image:$,ports:[{name:'http',containerPort:7000}],env:$,resources:{limits:$}}",
        spec["image"] ? cat(spec["image"]) : cat(names::image_driver, spec["driver"]),
        driver_environment(device, i2c, interval_ms), driver_limits(spec, driver));
    connect_own_driver(spec, annotations, container);
    Value pod = make_json("{metadata:$,spec:{nodeSelector:$,enableServiceLinks:false,containers:[],"
                          "tolerations:[{key:$,operator:'Exists',effect:'NoSchedule'}]}}",
                          metadata, selector, names::taint_memory_pressure);
    if (spec.has("python")) {
        mount_program(spec["python"], pod, container);
    }
    pod.edit("spec").edit("containers").push(container);
    return pod;
}

const char *state_of(const Value &pod, std::string_view &message) {
    if (is_deleting(pod)) {
        message = text::devices::replacing.text;
        return "Pending";
    }
    if (is_true(pod, "Ready")) {
        return "Running";
    }
    const Value &container = pod.at("status.containerStatuses").item(0);
    const Value &ended =
        container.at(container.at("state.terminated") ? "state.terminated" : "lastState.terminated");
    message = text::devices::starting.text;
    for (const Value *cause : {&pod["status"], &ended, &container.at("state.waiting"),
                               &condition(pod, "PodScheduled"), &condition(pod, "Ready")}) {
        if (const Value &found = cause->at(cause->at("message") ? "message" : "reason")) {
            message = found.str();
            break;
        }
    }
    return ended || is_finished(pod) ? "Failed" : "Pending";
}

} // namespace kube32::controllers::device
