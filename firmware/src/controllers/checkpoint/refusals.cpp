#include "kube32/controllers/checkpoint/refusals.hpp"

#include "kube32/api/formats/needs.hpp"
#include "kube32/controllers/checkpoint/whereabouts.hpp"
#include "kube32/controllers/placer.hpp"
#include "kube32/formats/strings.hpp"
#include "kube32/generated/messages.hpp"
#include "kube32/generated/messages_causes.hpp"
#include "kube32/generated/messages_migration.hpp"

namespace kube32::controllers {

using namespace api;

namespace {

// Whether the message contains a text of the contract, whose placeholders are control characters.
bool says(std::string_view message, std::string_view pattern) {
    for (size_t begin = 0, end = 0; end <= pattern.size(); end++) {
        if (end == pattern.size() || uint8_t(pattern[end]) < '\t') {
            const size_t at = message.find(pattern.data() + begin, 0, end - begin);
            if (at == message.npos) {
                return false;
            }
            message.remove_prefix(at + end - begin);
            begin = end + 1;
        }
    }
    return true;
}

const Value &reported_cause(const Value &pod) {
    return condition(pod, "PodReadyToStartContainers")["reason"];
}

// A released node reports no cause, so its message tells.
std::string_view restore_cause(const Value &pod) {
    if (const Value &cause = reported_cause(pod)) {
        return cause.str();
    }
    const std::string_view message = restore_error(pod).str();
    if (says(message, text::refusals::memory_limit.text)) {
        return text::causes::memory_limit.text;
    }
    if (says(message, text::traps::stack.text) || says(message, text::refusals::section_limit.text) ||
        says(message, text::refusals::file_room.text) || says(message, text::refusals::file_fault.text)) {
        return text::causes::node_limit.text;
    }
    return says(message, text::refusals::restored_trap.text) ? text::causes::restore_trapped.text
                                                             : std::string_view();
}

} // namespace

bool hit_node_limit(const Value &pod) {
    const std::string_view cause = restore_cause(pod);
    return cause == text::causes::node_limit.text ||
           (cause == text::causes::memory_limit.text && memory_limit(first_container(pod)) < 0);
}

Failure may_restore_elsewhere(Cluster &cluster, NodeQueries &queries, const Value &pod, bool &may) {
    may = hit_node_limit(pod);
    // A trap in k32_restored may depend on the node, so each gets one attempt.
    if (restore_cause(pod) == text::causes::restore_trapped.text) {
        std::string node;
        K32_TRY(cluster.placer->elsewhere(queries, pod, node));
        may = !node.empty();
    }
    return {};
}

bool has_fixable_blockers(const Value &checkpoint) {
    if (const Value &reason = checkpoint.at("status.reason")) {
        return reason == text::causes::state_too_large || reason == text::causes::input_missing;
    }
    // Released nodes and control planes give no reason, so their blockers tell.
    const Value &blockers = checkpoint.at("status.blockers");
    for (const Value &blocker : blockers) {
        const std::string_view message = blocker.str();
        if (!says(message, text::blockers::empty_dir.text) &&
            !says(message, text::blockers::config_bytes.text) &&
            !says(message, text::migration::object_missing.text) &&
            !says(message, text::migration::key_missing.text)) {
            return false;
        }
    }
    return bool(blockers);
}

bool failed_for_memory(const Value &checkpoint) {
    // Released nodes give no reason, so their message tells.
    return checkpoint.is("status.reason", text::causes::out_of_memory) ||
           contains(checkpoint.str("status.message"), text::statuses::no_memory_now.text);
}

std::string_view input_missing(const Value &pod) {
    using namespace text::statuses;
    const std::string_view message = pod.at("status.containerStatuses").item(0).str("state.waiting.message");
    if (const Value &cause = reported_cause(pod)) {
        return cause == text::causes::input_missing ? message : std::string_view();
    }
    // A released node reports no cause, so its message tells.
    for (const std::string_view pattern : {configmap_missing.text, secret_missing.text, configmap_key.text,
                                           secret_key.text, volume_key.text}) {
        if (says(message, pattern)) {
            return message;
        }
    }
    return {};
}

} // namespace kube32::controllers
