// Memory, grants, ticks and budgets.
#include "settings.hpp"

#include "words.hpp"

#include "kube32/generated/messages.hpp"
#include "kube32/generated/names.hpp"
#include "kube32/wasm/grants.hpp"

#include <algorithm>

namespace kube32::kubelet {

namespace {

// Milliseconds of "500ms", "1s", "1m30s" or "250"; nothing if it is none.
std::optional<uint64_t> duration_ms(std::string_view text) {
    constexpr double longest_ms = 1e15; // longer than any node runs
    uint64_t sum = 0;
    bool any = false;
    while (!text.empty()) {
        constexpr std::string_view digits = "0123456789.";
        const std::string_view written = text.substr(0, text.find_first_not_of(digits));
        const auto number = client::amount(written);
        if (!number) {
            return std::nullopt;
        }
        text.remove_prefix(written.size());
        const std::string_view unit = text.substr(0, text.find_first_of(digits));
        const double ms = unit.empty() && !any ? 1
                          : unit == "ms"       ? 1
                          : unit == "s"        ? 1e3
                          : unit == "m"        ? 6e4
                          : unit == "h"        ? 3.6e6
                                               : -1;
        if (ms < 0) {
            return std::nullopt;
        }
        sum += uint64_t(std::min(*number * ms, longest_ms));
        any = true;
        text.remove_prefix(unit.size());
    }
    return any ? std::optional(sum) : std::nullopt;
}

uint64_t grants_of(const client::Object &pod, JsonView container) {
    uint64_t grants = 1;
    const auto add = [&grants](abi::GrantSource source, std::string_view name) {
        grants |= uint64_t(1) << unsigned(wasm::grant_for(source, name));
    };
    const JsonView requests = container["resources"]["requests"];
    for (const JsonView amount : requests.size() != 0 ? requests : container["resources"]["limits"]) {
        if (!amount.is("0")) {
            add(abi::GrantSource::resources, amount.name());
        }
    }
    for (const JsonView capability : container["securityContext"]["capabilities"]["add"]) {
        add(abi::GrantSource::capabilities, capability.text());
    }
    for (const JsonView annotation : pod["metadata"]["annotations"]) {
        if (!annotation.is("")) {
            add(abi::GrantSource::annotations, annotation.name());
        }
    }
    return grants;
}

} // namespace

Run::Settings settings_of(const client::Object &pod, JsonView container, Obstacle &obstacle) {
    Run::Settings settings;
    settings.grants = grants_of(pod, container);
    if (const JsonView memory = container["resources"]["limits"]["memory"]) {
        settings.memory_limit = client::quantity(memory.text());
        if (!settings.memory_limit) {
            obstacle = config_obstacle(words(text::statuses::memory_quantity, memory.text()), true);
        }
        const auto external =
            client::quantity(container["resources"]["limits"][names::resource_psram].text());
        settings.memory_limit =
            std::max(settings.memory_limit, external); // on a board that is another memory
    }
    const std::string tick = pod.annotation(names::ann_tick_interval);
    settings.tick_ms = uint32_t(std::clamp<uint64_t>(duration_ms(tick).value_or(limits::pod_tick_default_ms),
                                                     limits::pod_tick_min_ms, UINT32_MAX));
    settings.is_built_in_driver =
        container["image"].text().starts_with(names::image_driver) && pod.name().ends_with(driver_suffix);
    const std::string budget = pod.annotation(names::ann_execution_budget);
    if (budget == "off" || budget == "0") {
        settings.budget_ms = 0;
    } else if (!budget.empty()) {
        const bool units = budget.find_first_not_of("0123456789") == budget.npos;
        const uint64_t given = units ? std::strtoull(budget.c_str(), nullptr, 10) *
                                           limits::pod_call_timeout_ms / abi::budget_units
                                     : duration_ms(budget).value_or(limits::pod_call_timeout_ms);
        settings.budget_ms = std::max<uint64_t>(1, given);
    }
    if (const auto bytes = client::quantity(pod.annotation(names::ann_request_bytes))) {
        settings.request_bytes =
            uint32_t(std::clamp<uint64_t>(*bytes, abi::request_bytes, limits::pod_request_body_bytes));
    }
    settings.restored = pod.has_annotation(names::ann_restore_from);
    return settings;
}

} // namespace kube32::kubelet
