// The Node: what it has, how it is, where it is reached.
#include "node_object.hpp"

#include "native_code.hpp"
#include "sockets/pool.hpp"
#include "status.hpp"

#include "kube32/base/words.hpp"
#include "kube32/generated/board.hpp"
#include "kube32/generated/limits.hpp"
#include "kube32/generated/messages.hpp"
#include "kube32/generated/names.hpp"
#include "kube32/hardware/board.hpp"
#include "kube32/hardware/card.hpp"
#include "kube32/json/text.hpp"
#include "kube32/net/serial_link.hpp"

#include <array>
#include <cstdio>
#include <vector>

namespace kube32::kubelet {

namespace {

std::string firmware_message(const FirmwareState &state) {
    constexpr auto seconds = static_cast<unsigned long long>(limits::board_confirm_ms / 1000);
    return state.is_on_trial ? kube32::words(text::firmware::trial, state.running.version, seconds)
           : state.failed.sha256.empty()
               ? kube32::words(text::firmware::good, state.running.version, state.slot)
               : kube32::words(text::firmware::back, state.failed.version, state.cause);
}

const hardware::Layout &layout_of(const Options &options) {
    static constexpr hardware::Layout none;
    return options.hardware != nullptr ? options.hardware->layout() : none;
}

// An empty value removes the member that an earlier start of the node has left in `old`.
void put_or_remove(JsonText &text, JsonView old, std::string_view name, std::string_view value) {
    if (!value.empty()) {
        text.put(name, value);
    } else if (old[name]) {
        text.json.name(name);
        text.json.null();
    }
}

// The Node as it was, if it described hardware. Otherwise such entries are a user's, and stay.
JsonView with_hardware(const client::ObjectPtr &before) {
    return before != nullptr && (before->has_annotation(names::ann_hardware) ||
                                 before->annotation(names::ann_storage) == "true")
               ? before->whole()
               : JsonView();
}

bool has_microsd(const Options &options) {
    return has_card(options) && !options.card->is_flash();
}

std::string flash_storage_of(const Options &options) {
    if (options.card == nullptr || !options.card->is_flash()) {
        return {};
    }
    return has_card(options) ? decimal(limits::flash_storage_bytes)
                             : std::string(names::flash_storage_foreign);
}

void write_hardware_resources(JsonText &text, JsonView old, const Options &options) {
    using abi::Grant;
    for (const Grant grant :
         {Grant::gpio, Grant::adc, Grant::i2c, Grant::uart, Grant::rmt_tx, Grant::display, Grant::keyboard,
          Grant::speaker, Grant::led, Grant::spi, Grant::strip, Grant::edges}) {
        const std::string_view name = abi::grants[int(grant)].wanted;
        std::string amount;
        for (const hardware::Layout::Resource &resource : layout_of(options).capacity) {
            if (resource.name == name) {
                amount = decimal(resource.count < 0 ? int64_t(options.pods) : resource.count);
            }
        }
        put_or_remove(text, old, name, amount);
    }
    put_or_remove(text, old, names::resource_sd, has_microsd(options) ? decimal(options.pods) : "");
}

void write_socket_resources(JsonText &text, JsonView old) {
    const SocketShare offered = SocketShare::offered();
    for (const auto &[name, count] : {std::pair(names::resource_sockets, offered.sockets),
                                      {names::resource_tls_sessions, offered.tls_sessions}}) {
        put_or_remove(text, old, name, count != 0 ? decimal(count) : "");
    }
}

void write_status(JsonText &text, const client::ObjectPtr &before, const Options &options, const NodeNow &now,
                  const std::string &time) {
    const auto resources = [&](std::string_view name) {
        text.begin(name);
        text.put("cpu", "1");
        std::string memory;
        Field(static_cast<unsigned long long>(options.memory_bytes / 1024)).append_to(memory);
        text.put("memory", memory + "Ki");
        std::string pods;
        Field(options.pods).append_to(pods);
        text.put("pods", pods);
        text.put("hardware.kube32.io/ipc", pods);
        text.put("hardware.kube32.io/chip-temp", pods);
        if (limits::node_memory_bytes > 512 * 1024) { // more than the chip's own RAM
            text.put(names::resource_psram, memory + "Ki");
        }
        write_hardware_resources(text, with_hardware(before)["status"][name], options);
        write_socket_resources(text, before != nullptr ? (*before)["status"][name] : JsonView());
        text.json.end_object();
    };
    resources("capacity");
    resources("allocatable");
    text.json.name("addresses");
    text.json.begin_array();
    for (const auto &[type, address] :
         {std::pair<std::string_view, std::string_view>("InternalIP", options.ip),
          {"Hostname", options.name}}) {
        text.json.begin_object();
        text.put("type", type);
        text.put("address", address);
        text.json.end_object();
    }
    text.json.end_array();
    text.begin("daemonEndpoints");
    text.begin("kubeletEndpoint");
    text.json.name("Port");
    text.json.number(uint64_t(now.port));
    text.json.end_object();
    text.json.end_object();
    text.json.name("images");
    text.json.text(now.images);
    if (!now.saved_states.empty() || (before != nullptr && (*before)["status"]["volumesInUse"])) {
        text.json.name("volumesInUse");
        text.json.text(now.saved_states.empty() ? "null" : now.saved_states);
    }
    text.begin("nodeInfo");
    for (const auto &[name, value] : std::array<std::pair<std::string_view, std::string_view>, 10>{
             {{"machineID", options.name},
              {"systemUUID", options.name},
              {"bootID", options.name},
              {"kernelVersion", "k32node"},
              {"osImage", "Kube32 firmware"},
              {"containerRuntimeVersion", "k32core://1"},
              {"kubeletVersion", names::version},
              {"kubeProxyVersion", ""},
              {"operatingSystem", options.operating_system},
              {"architecture", options.architecture}}}) {
        text.put(name, value);
    }
    text.json.end_object();
    const bool is_short = now.is_short;
    struct Condition {
        std::string_view type;
        bool is_true;
        std::string_view reason;
        std::string_view message;
    };
    namespace words = text::node_conditions;
    std::vector<Condition> conditions{{"MemoryPressure", is_short,
                                       is_short ? words::memory_short_reason.text : words::memory_reason.text,
                                       is_short ? words::memory_short.text : words::memory.text},
                                      {"DiskPressure", false, words::disk_reason.text, words::disk.text},
                                      {"PIDPressure", false, words::pid_reason.text, words::pid.text},
                                      {"Ready", true, words::ready_reason.text, words::ready.text}};
    const std::string firmware =
        options.firmware == nullptr ? "" : firmware_message(options.firmware->state());
    if (options.firmware != nullptr) {
        const FirmwareState &state = options.firmware->state();
        conditions.push_back({names::condition_firmware, state.is_on_trial,
                              state.is_on_trial             ? text::firmware::trial_reason.text
                              : state.failed.sha256.empty() ? text::firmware::good_reason.text
                                                            : text::firmware::back_reason.text,
                              firmware});
    }
    text.json.name("conditions");
    text.json.begin_array();
    const JsonView old = before == nullptr ? JsonView() : (*before)["status"]["conditions"];
    for (const Condition &condition : conditions) {
        const std::string_view status = condition.is_true ? "True" : "False";
        std::string since = time;
        for (const JsonView entry : old) {
            if (entry["type"].is(condition.type) && entry["status"].is(status)) {
                since = entry["lastTransitionTime"].text(time);
            }
        }
        text.json.begin_object();
        text.put("type", condition.type);
        text.put("status", status);
        text.put("reason", condition.reason);
        text.put("message", condition.message);
        text.put("lastTransitionTime", since);
        text.put("lastHeartbeatTime", time);
        text.json.end_object();
    }
    for (const JsonView entry : old) { // those of others stay
        bool is_mine = false;
        for (const Condition &condition : conditions) {
            is_mine = is_mine || entry["type"].is(condition.type);
        }
        if (!is_mine) {
            text.json.text(entry.json());
        }
    }
    text.json.end_array();
}

class HashingSink final : public TextSink {
  public:
    void put(std::string_view piece) override {
        uint32_t next = hash;
        for (const char c : piece) {
            next = (next ^ uint8_t(c)) * 16777619; // FNV-1a
        }
        hash = next;
    }
    uint32_t hash = 2166136261;
};

void write_node(JsonText &text, const std::string &time, const client::ObjectPtr &before,
                const Options &options, const NodeNow &now) {
    text.json.begin_object();
    text.put("apiVersion", "v1");
    text.put("kind", "Node");
    text.begin("metadata");
    text.put("name", options.name);
    text.begin("labels");
    text.put("kubernetes.io/hostname", options.name);
    text.put("kubernetes.io/os", options.operating_system);
    text.put("kubernetes.io/arch", options.architecture);
    const std::string_view role = options.pipe != nullptr ? names::label_control_plane : names::label_worker;
    if (!options.labels.contains(std::string(role))) {
        text.put(role, "");
    }
    const hardware::Layout &layout = layout_of(options);
    const JsonView old = with_hardware(before)["metadata"];
    const bool is_simulated = options.hardware != nullptr && options.hardware->simulation() != nullptr;
    for (const auto &[name, value] : {std::pair(names::label_board, layout.label),
                                      {hardware::label_simulator, is_simulated ? "true" : ""}}) {
        if (!options.labels.contains(std::string(name))) {
            put_or_remove(text, old["labels"], name, value);
        }
    }
    for (const auto &[name, value] : options.labels) {
        text.put(name, value);
    }
    text.json.end_object();
    const bool had_left = before != nullptr && before->has_annotation(names::ann_left);
    text.begin("annotations");
    text.put(names::ann_storage, has_card(options) ? "true" : "false");
    put_or_remove(text, old["annotations"], names::ann_flash_storage, flash_storage_of(options));
    put_or_remove(text, old["annotations"], names::ann_hardware, layout.offer);
    std::string capabilities(layout.capabilities);
    capabilities += !has_microsd(options) ? "" : capabilities.empty() ? "SD" : ",SD";
    put_or_remove(text, old["annotations"], names::ann_capabilities, capabilities);
    const JsonView noted = before != nullptr ? (*before)["metadata"]["annotations"] : JsonView();
    for (const auto &[name, number] : {std::pair(names::ann_memory_floor, options.memory_floor_bytes),
                                       {names::ann_cluster_pods, options.cluster_pods}}) {
        put_or_remove(text, noted, name, number != 0 ? decimal(number) : "");
    }
    put_or_remove(text, noted, usb_link::annotation,
                  net::SerialLink::current() != nullptr ? usb_link::kind : "");
    if (now.mops > 0 || before == nullptr || !before->has_annotation(names::ann_interp_mops)) {
        text.put(names::ann_interp_mops, mops_text(now.mops));
    }
    if constexpr (wasm::native::is_available) {
        text.put(native_code::engine_annotation, native_code::engine());
    }
    if (options.firmware != nullptr) {
        const FirmwareState &state = options.firmware->state();
        text.put(names::ann_firmware_kind, state.kind);
        text.put(names::ann_firmware_board, board::id);
        text.put(names::ann_firmware_slot, state.slot);
        text.put(names::ann_firmware_sha256, state.running.sha256);
        if (!state.failed.sha256.empty()) {
            text.put(names::ann_firmware_failed, state.failed.sha256 + "." + state.failed.trial);
        } else if (before != nullptr && before->has_annotation(names::ann_firmware_failed)) {
            text.json.name(names::ann_firmware_failed);
            text.json.null();
        }
    }
    if (!options.ingress_host.empty()) {
        const bool is_anywhere = options.ingress_host == "0.0.0.0";
        std::string place = (is_anywhere ? options.ip : options.ingress_host) + ":";
        Field(unsigned(options.ingress_port)).append_to(place);
        text.put(names::ann_ingress, place);
    } else if (before != nullptr && before->has_annotation(names::ann_ingress)) {
        text.json.name(names::ann_ingress);
        text.json.null();
    }
    if (had_left && !now.is_leaving) { // it is back
        for (const std::string_view mark : {names::ann_left, names::ann_left_cordoned}) {
            text.json.name(mark);
            text.json.null();
        }
    }
    text.json.end_object();
    text.json.end_object();
    if (before == nullptr ||
        (had_left && !now.is_leaving && !before->has_annotation(names::ann_left_cordoned))) {
        text.json.name("spec");
        text.json.text(before == nullptr ? "{}" : R"({"unschedulable":null})");
    }
    text.begin("status");
    write_status(text, before, options, now, time);
    text.json.end_object();
    text.json.end_object();
}

} // namespace

bool has_card(const Options &options) {
    return options.card != nullptr && options.card->is_mounted();
}

std::string node_object(const client::ObjectPtr &before, const Options &options, const NodeNow &now) {
    const std::string time = now_text();
    HashingSink discarded;
    JsonText measured(discarded);
    write_node(measured, time, before, options, now);
    JsonText text(JsonText::checked);
    text.reserve(measured.json.size());
    write_node(text, time, before, options, now);
    return text.take();
}

std::string mops_text(double mops) {
    std::array<char, 32> text{};
    const auto tenths = unsigned(mops * 10 + 0.5); // a chip's printf has no floating point
    snprintf(text.data(), text.size(), "%u.%u", tenths / 10, tenths % 10);
    return text.data();
}

size_t node_hash(const Options &options, const NodeNow &now) {
    HashingSink sink;
    JsonText text(sink);
    write_node(text, "", nullptr, options, now);
    return sink.hash;
}

} // namespace kube32::kubelet
