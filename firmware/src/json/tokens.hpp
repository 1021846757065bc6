// The tokens of packed JSON. Each begins with a tag, whose top bit marks the name of a member.
#pragma once

#include "kube32/json/json.hpp"

#include <array>

namespace kube32::tokens {

enum Tag : uint8_t {
    end_object,
    end_array,
    object, // then its size in three bytes, from this tag up to and including its end
    array,
    null,
    reference, // then the distance back to an equal string, in two bytes
    number,    // then a length in LEB128, and the text as it was written
    string,
    escaped_string,
    yes, // from here on, the tag is an index into `words`
    no,
    first_word,
    name_bit = 0x80,
};
inline constexpr size_t container_head_bytes = 4;

// The strings that most Pods have.
inline constexpr std::string_view words =
    "true false apiVersion v1 kind Pod metadata name namespace default uid resourceVersion generation "
    "creationTimestamp annotations labels ownerReferences controller blockOwnerDeletion Device "
    "kube32.io/v1 kube32.io/wasm-sha256 kube32.io/tick-interval kube32.io/device kube32.io/driver "
    "pod-template-generation "
    "spec containers driver image imagePullPolicy IfNotPresent Always ports containerPort protocol TCP http "
    "env value valueFrom fieldRef fieldPath spec.nodeName NODE_NAME DEVICE_NAME DEVICE_NAMESPACE "
    "DEVICE_DRIVER DEVICE_TOPIC DEVICE_INTERVAL_MS resources limits requests memory hardware.kube32.io/ipc "
    "terminationMessagePath /dev/termination-log terminationMessagePolicy FallbackToLogsOnError dnsPolicy "
    "ClusterFirst "
    "enableServiceLinks nodeName nodeSelector kubernetes.io/hostname preemptionPolicy PreemptLowerPriority "
    "priority restartPolicy schedulerName default-scheduler securityContext serviceAccount "
    "serviceAccountName terminationGracePeriodSeconds tolerations key operator Exists effect NoExecute "
    "NoSchedule tolerationSeconds node.kubernetes.io/not-ready node.kubernetes.io/unreachable "
    "node.kubernetes.io/memory-pressure status phase Running qosClass Burstable conditions type True "
    "lastTransitionTime PodScheduled PodReadyToStartContainers Initialized ContainersReady "
    "Ready hostIP hostIPs podIP podIPs ip startTime containerStatuses containerID imageID ready started "
    "restartCount state lastState running startedAt ";

inline constexpr size_t word_count = [] {
    size_t count = 0;
    for (const char c : words) {
        count += c == ' ';
    }
    return count;
}();
static_assert(yes + word_count <= name_bit);

inline constexpr auto word_starts = [] {
    std::array<uint16_t, word_count + 1> starts{};
    for (size_t at = 0, count = 0; at < words.size(); at++) {
        if (words[at] == ' ') {
            starts[++count] = uint16_t(at + 1);
        }
    }
    return starts;
}();

constexpr std::string_view word(size_t index) {
    return {words.data() + word_starts[index], size_t(word_starts[index + 1] - word_starts[index] - 1)};
}

inline uint8_t kind(const uint8_t *token) {
    return *token & uint8_t(name_bit - 1);
}

inline bool is_container(const uint8_t *token) {
    return *token == object || *token == array;
}

inline size_t size_field(const uint8_t *container) {
    return size_t(container[1] | container[2] << 8 | container[3] << 16);
}

// The token after this one. After a container's head that is its first item.
const uint8_t *after(const uint8_t *token);
// Of a token that is a name, a string, a number, true or false.
JsonString text(const uint8_t *token);

} // namespace kube32::tokens
