// What a container does only under `kube32-cli test`. host/kube32/kubelet/pods/under_test.py does the same.
#pragma once

#include "pod.hpp"

#include "kube32/generated/limits.hpp"
#include "kube32/platform/files.hpp"
#include "kube32/platform/virtual_time.hpp"

#include <cstdlib>
#include <string_view>

namespace kube32::kubelet::under_test {

inline constexpr uint32_t look_ms = 20;

// Whether a test in real time is setting the inputs of a node that it has restarted.
inline bool is_held() {
    const char *file = std::getenv("KUBE32_HOLD_PODS");
    return file != nullptr && platform::exists(file);
}

// Tells a test in virtual time of an exit, unless the container has completed or the node has ended it.
[[gnu::always_inline]] inline void note_exit(const PodWorker &pod, int32_t code, std::string_view message,
                                             bool is_init) {
    platform::VirtualTime *time = platform::virtual_time();
    if (time == nullptr) {
        return;
    }
    const bool restarts = !is_init && (*pod.pod())["spec"]["restartPolicy"].text("Always") == "Always";
    const bool has_completed = code == 0 && !restarts;
    const bool was_stopped = pod.is_stopping() && (code == 0 || code == int32_t(limits::pod_exit_killed));
    if (!has_completed && !was_stopped) {
        time->note_exit(pod.space(), pod.name(), code, message);
    }
}

} // namespace kube32::kubelet::under_test
