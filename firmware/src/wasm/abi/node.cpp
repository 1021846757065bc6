// Host functions about the pod and its node: log, clocks, randomness, environment, memory, waiting, the end.
#include "host_call.hpp"

#include "kube32/generated/names.hpp"

namespace kube32::wasm {

using namespace abi;

uint64_t HostCall::k32_log() {
    if (memory.holds(a[0], a[1])) {
        std::string_view line = text(a[0], uint32_t(std::min<uint64_t>(a[1], limits::pod_log_line_bytes)));
        while (!line.empty() && (line.back() == '\n' || line.back() == '\r')) {
            line.remove_suffix(1);
        }
        services().log(line);
    }
    return 0;
}

uint64_t HostCall::k32_time_ms() {
    return services().time_us() / 1000;
}

uint64_t HostCall::esp32_get_time_us() {
    return services().time_us();
}

uint64_t HostCall::k32_unix_time_ms() {
    return services().unix_ms();
}

uint64_t HostCall::k32_random() {
    return services().random();
}

// The full length of the value. A 0 byte goes behind it if there is room.
uint64_t HostCall::k32_env_get() {
    if (a[1] == 0 || a[1] > key_bytes || !memory.holds(a[0], a[1]) || !memory.holds(a[2], a[3])) {
        return result(K32_ERR_FAULT);
    }
    const std::string_view name = text(a[0], a[1]);
    std::string own; // the value of a variable that the node provides
    if (name == names::variable_guards) {
        own = services().guards();
    } else if (name == names::variable_idle && services().skips_ticks()) {
        own = "1";
    }
    const std::optional<std::string_view> value = own.empty() ? services().env(name) : std::string_view(own);
    if (!value) {
        return result(-1);
    }
    const auto copied = uint32_t(std::min<size_t>(value->size(), a[3]));
    write(a[2], as_bytes(value->substr(0, copied)));
    if (copied < a[3]) {
        memory.bytes[a[2] + copied] = 0;
    }
    return result(int32_t(value->size()));
}

uint64_t HostCall::k32_state_save() {
    if (!memory.holds(a[0], a[1])) {
        return result(K32_ERR_FAULT);
    }
    return result(a[1] > state_bytes ? int32_t(K32_ERR_INVAL) : services().save_state(bytes(a[0], a[1])));
}

uint64_t HostCall::k32_state_load() {
    if (!memory.holds(a[0], a[1])) {
        return result(K32_ERR_FAULT);
    }
    std::string value;
    if (const int32_t error = services().load_state(value)) {
        return result(error);
    }
    write(a[0], as_bytes(std::string_view(value).substr(0, a[1])));
    return result(int32_t(value.size()));
}

uint64_t HostCall::k32_mem_stats() {
    if (!memory.holds(a[0], 4) || !memory.holds(a[1], 4)) {
        return result(K32_ERR_FAULT);
    }
    write_u32(a[0], memory.size);
    write_u32(a[1], uint32_t(std::min<uint64_t>(memory.limit, 0xFFFFFFFFu)));
    return 0;
}

uint64_t HostCall::esp32_delay_ms() {
    const auto ms =
        std::min<uint64_t>(uint64_t(std::max<int32_t>(0, int32_t(a[0]))), limits::pod_sleep_max_ms);
    return ms == 0 ? 0 : pause({Wish::Kind::time, uint32_t(ms), 0, {}});
}

uint64_t HostCall::k32_idle_until() {
    services().idle_until(a[0]);
    return 0;
}

uint64_t HostCall::k32_exit() {
    host.exit_code_ = int32_t(a[0]);
    trap = Trap::exited;
    return 0;
}

} // namespace kube32::wasm
