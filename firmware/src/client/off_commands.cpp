// Finds the outputs in a driver's description.
#include "kube32/client/off_commands.hpp"

#include "kube32/formats/strings.hpp"
#include "kube32/generated/api_devices.hpp"
#include "kube32/generated/messages_devices.hpp"

namespace kube32::client {

namespace {

JsonView action_named(JsonView description, StringArg name) {
    for (const JsonView action : description["actions"]) {
        if (action["action"].is(name)) {
            return action;
        }
    }
    return {};
}

bool is_named_output(JsonView description, StringArg name) {
    for (const JsonView output : description["outputs"]) {
        if (output.is(name)) {
            return true;
        }
    }
    return false;
}

bool is_among(JsonView value, WordList list) {
    return list.has(value.text());
}

} // namespace

std::list<OffCommand> off_commands(JsonView description, JsonView report) {
    namespace devices = api::devices;
    std::list<OffCommand> commands;
    const auto add_problem = [&](std::string_view name, std::string_view problem) {
        OffCommand &command = commands.emplace_back();
        command.output = name;
        command.problem = problem;
    };
    // A block, so that nothing turns the output on again before the driver stops. Without `value`, the plain
    // command is `stop`.
    const auto add = [&](std::string_view name, const char *value) {
        add_problem(name, {});
        OffCommand &command = commands.back();
        if (is_named_output(description, name)) {
            command.path.append("outputs/").append(name);
        }
        if (!command.path.empty() || (name == "on" && report["manual_at"])) {
            command.body = devices::removal_block;
        } else if (value == nullptr) {
            command.body = R"({"action":"stop"})";
        } else {
            StringSink sink(command.body.assign(R"({"action":"set",)"));
            JsonWriter(sink).string(name);
            command.body.append(value);
        }
    };
    const JsonView entities = description["entities"], readings = report["readings"];
    const JsonView cover = entities["state"];
    if (cover["type"].is("cover") && !cover["category"]) {
        const bool may_move = !is_among(readings["state"], devices::removal_resting);
        const bool may_be_door = !cover["class"] || is_among(cover["class"], devices::removal_doors);
        if (may_be_door || !action_named(description, "stop")) {
            if (may_move) {
                add_problem("the cover", text::devices::not_stopped.text);
            }
        } else if (may_move || is_named_output(description, "state")) {
            add("state", nullptr);
        }
    }
    for (const JsonView member : action_named(description, "set")) {
        const std::string name = member.name();
        const JsonView entity = entities[name];
        if (name == "on" || (is_among(entity["type"], devices::removal_switched) && !entity["category"])) {
            add(name, ":false}");
        } else if (entity["type"].is("climate")) {
            add(name, R"(:"off"})");
        } else if (!entity && readings[name].is("true")) {
            add_problem(name, text::devices::undeclared.text);
        }
    }
    return commands;
}

} // namespace kube32::client
