// WASI preview 1 (contract/wasi.yaml). A call that fails has no effect; a bad pointer gives EFAULT.
#include "host_call.hpp"

#include <cstring>

namespace kube32::wasm {

namespace wasi = abi::wasi;

namespace {

constexpr uint32_t iovec_bytes = 8;     // address, length
constexpr uint32_t fdstat_bytes = 24;   // file type at 0, rights at 8
constexpr uint32_t filestat_bytes = 64; // file type at 16
constexpr uint32_t subscription_bytes =
    48; // user data, type at 8, clock or descriptor at 16, timeout at 24, flags at 40
constexpr uint32_t wasi_event_bytes = 32; // user data, error at 8, type at 10
// After this many bytes of work a function lets the node check the pod's time slice.
constexpr uint32_t bytes_per_poll = 1024;

static_assert(wasi::clock_realtime == 0 && wasi::clock_monotonic == 1 && wasi::clock_step_ns == 1000000);
using WasiClocks = std::array<uint64_t, 2>;

WasiClocks clocks_ms(PodServices &services) {
    return {services.unix_ms(), services.time_us() / 1000};
}

bool is_output(uint32_t fd) {
    return fd != 0 && fd < wasi::streams;
}

// The ms until a subscription is ready, and the error of its event.
std::pair<uint32_t, uint8_t> readiness(const uint8_t *subscription, const WasiClocks &clocks) {
    const uint8_t kind = subscription[8];
    const auto subject = load_le<uint32_t>(subscription + 16);
    if (kind == wasi::event_read || kind == wasi::event_write) {
        return {0,
                (kind == wasi::event_read ? subject == 0 : is_output(subject)) ? wasi::success : wasi::badf};
    }
    if (kind != wasi::event_clock || subject >= clocks.size()) {
        return {0, wasi::inval};
    }
    const auto ns = load_le<uint64_t>(subscription + 24);
    uint64_t ms = ns == 0 ? 0 : (ns - 1) / wasi::clock_step_ns + 1;
    if (subscription[40] & wasi::absolute_time) {
        ms -= std::min(ms, clocks[subject]);
    }
    return {uint32_t(std::min<uint64_t>(ms, wasi::sleep_most_ms)), wasi::success};
}

// Logs the lines that `data` completes. A line that is too long is split between two UTF-8 characters.
void write_lines(PodServices &services, std::string &pending, std::string_view data) {
    constexpr size_t most = limits::pod_log_line_bytes;
    for (const char c : data) {
        if (c == '\n') {
            services.log({pending.data(), pending.size() - (pending.ends_with('\r') ? 1 : 0)});
            pending.clear();
            continue;
        }
        pending.push_back(c);
        if (pending.size() > most) {
            size_t cut = most;
            while (cut > most - 3 && (pending[cut] & 0xC0) == 0x80) {
                cut--;
            }
            services.log({pending.data(), cut});
            pending.erase(0, cut);
        }
    }
}

} // namespace

// Unfinished lines are logged now, so a snapshot has none to carry.
void PodHost::call_ended() {
    for (std::string &pending : output_) {
        if (!pending.empty()) {
            services_.log(pending);
        }
        if (!pending.empty() || pending.capacity() > std::string().capacity()) {
            std::string().swap(pending);
        }
    }
}

// --- arguments and environment

uint64_t HostCall::store_sizes(StringList list) {
    if (!memory.holds(a[0], 4) || !memory.holds(a[1], 4)) {
        return wasi::fault;
    }
    const auto [count, size] = sizes_of(list);
    write_u32(a[0], count);
    write_u32(a[1], size);
    return wasi::success;
}

std::pair<uint32_t, uint32_t> HostCall::sizes_of(StringList list) {
    uint32_t count = 0;
    uint32_t size = 0;
    while (const auto string = (services().*list)(count)) {
        count++;
        size += string->size();
    }
    return {count, size};
}

uint64_t HostCall::store_strings(StringList list) {
    const auto [count, size] = sizes_of(list);
    if (!memory.holds(a[0], 4 * count) || !memory.holds(a[1], size)) {
        return wasi::fault;
    }
    for (uint32_t i = 0, at = a[1]; i < count; i++) {
        write_u32(a[0] + 4 * i, at);
        at += (services().*list)(i)->size();
    }
    for (uint32_t i = 0, at = a[1]; i < count; i++) {
        const JoinedString string = *(services().*list)(i);
        for (const std::string_view part : string.parts) {
            write(at, as_bytes(part));
            at += uint32_t(part.size());
        }
        memory.bytes[at++] = 0;
    }
    return wasi::success;
}

uint64_t HostCall::wasi_args_sizes_get() {
    return store_sizes(&PodServices::argument);
}

uint64_t HostCall::wasi_args_get() {
    return store_strings(&PodServices::argument);
}

uint64_t HostCall::wasi_environ_sizes_get() {
    return store_sizes(&PodServices::variable);
}

uint64_t HostCall::wasi_environ_get() {
    return store_strings(&PodServices::variable);
}

// --- standard streams

// fd_read and fd_write: checks all buffers, then writes them to `pending` if there is one.
uint64_t HostCall::transfer(std::string *pending) {
    if (a[2] > wasi::most_items) {
        return wasi::inval;
    }
    if (!memory.holds(a[1], a[2] * iovec_bytes) || !memory.holds(a[3], 4)) {
        return wasi::fault;
    }
    uint32_t written = 0;
    for (const bool writes : {false, pending != nullptr}) {
        for (uint32_t i = 0; i < a[2]; i++) {
            const uint8_t *iovec = memory.bytes + a[1] + i * iovec_bytes;
            const auto address = load_le<uint32_t>(iovec);
            const auto length = load_le<uint32_t>(iovec + 4);
            if (!memory.holds(address, length)) {
                return wasi::fault;
            }
            if (writes) {
                const uint32_t taken = std::min(length, wasi::write_bytes - written);
                write_lines(services(), *pending, text(address, taken));
                written += taken;
            }
        }
    }
    write_u32(a[3], written);
    if (written + a[2] * iovec_bytes > bytes_per_poll) {
        trap = host.poll();
    }
    return wasi::success;
}

uint64_t HostCall::wasi_fd_write() {
    return is_output(a[0]) ? transfer(&host.output_[a[0] - 1]) : wasi::badf;
}

uint64_t HostCall::wasi_fd_read() {
    return a[0] == 0 ? transfer(nullptr) : wasi::badf;
}

uint64_t HostCall::describe_stream(uint32_t size, uint32_t type_at) {
    if (a[0] >= wasi::streams) {
        return wasi::badf;
    }
    if (!memory.holds(a[1], size)) {
        return wasi::fault;
    }
    std::memset(memory.bytes + a[1], 0, size);
    memory.bytes[a[1] + type_at] = wasi::character_device;
    return wasi::success;
}

uint64_t HostCall::wasi_fd_fdstat_get() {
    const uint64_t error = describe_stream(fdstat_bytes, 0);
    if (error == wasi::success) {
        write_u32(a[1] + 8, a[0] == 0 ? wasi::input_rights : wasi::output_rights);
    }
    return error;
}

uint64_t HostCall::wasi_fd_filestat_get() {
    return describe_stream(filestat_bytes, 16);
}

uint64_t HostCall::wasi_fd_close() {
    return a[0] < wasi::streams ? wasi::success : wasi::badf;
}

// --- time

uint64_t HostCall::store_time(uint32_t pointer, uint64_t ms) {
    if (!memory.holds(pointer, 8)) {
        return wasi::fault;
    }
    store_le<uint64_t>(memory.bytes + pointer, ms * wasi::clock_step_ns);
    return wasi::success;
}

uint64_t HostCall::wasi_clock_res_get() {
    return a[0] > wasi::clock_monotonic ? wasi::inval : store_time(a[1], 1);
}

// The precision is an i64 and takes two slots.
uint64_t HostCall::wasi_clock_time_get() {
    return a[0] > wasi::clock_monotonic ? wasi::inval : store_time(a[3], clocks_ms(services())[a[0]]);
}

// The events are written before the sleep, during which the pod cannot see them.
uint64_t HostCall::wasi_poll_oneoff() {
    const uint32_t count = a[2];
    if (count == 0 || count > wasi::most_items) {
        return wasi::inval;
    }
    if (!memory.holds(a[0], count * subscription_bytes) || !memory.holds(a[1], count * wasi_event_bytes) ||
        !memory.holds(a[3], 4)) {
        return wasi::fault;
    }
    const WasiClocks clocks = clocks_ms(services());
    uint32_t first_ms = wasi::sleep_most_ms;
    for (uint32_t i = 0; i < count; i++) {
        first_ms = std::min(first_ms, readiness(memory.bytes + a[0] + i * subscription_bytes, clocks).first);
    }
    uint32_t ready = 0;
    for (uint32_t i = 0; i < count; i++) {
        const uint8_t *subscription = memory.bytes + a[0] + i * subscription_bytes;
        if (const auto [ms, error] = readiness(subscription, clocks); ms == first_ms) {
            uint8_t event[wasi_event_bytes] = {};
            std::memcpy(event, subscription, 8);
            event[8] = error;
            event[10] = subscription[8];
            write(a[1] + ready++ * wasi_event_bytes, event);
        }
    }
    write_u32(a[3], ready);
    // Timers count from the start of the current ms: one more keeps a sleep from ending early.
    return pause(first_ms == 0 ? Wish() : Wish{Wish::Kind::time, first_ms + 1, 0, {}});
}

// --- the process

uint64_t HostCall::wasi_random_get() {
    return memory.holds(a[0], a[1]) ? fill_random(0) : wasi::fault;
}

uint64_t HostCall::fill_random(uint32_t done) {
    while (done < a[1]) {
        const uint32_t bits = services().random();
        const uint32_t size = std::min<uint32_t>(sizeof bits, a[1] - done);
        std::memcpy(memory.bytes + a[0] + done, &bits, size);
        done += size;
        if (done % bytes_per_poll == 0) {
            return pause({Wish::Kind::turn, 0, 0, {}, done});
        }
    }
    return wasi::success;
}

uint64_t HostCall::wasi_sched_yield() {
    return wasi::success;
}

uint64_t HostCall::wasi_proc_exit() {
    return k32_exit();
}

} // namespace kube32::wasm
