// One call of a host function of the pod ABI. Each function is a member of its name, in the file of its
// group; pointers and lengths are unsigned and checked, nothing wraps around.
#pragma once

#include "kube32/generated/limits.hpp"
#include "kube32/wasm/pod.hpp"

#include <algorithm>

namespace kube32::wasm {

struct AbiFunction {
    std::string_view name;
    std::string_view params;
    std::string_view result;
    abi::Grant grant;
    bool is_for_files;
    bool is_for_kernel;
};
extern const AbiFunction abi_table[abi_functions];

// Import numbers: the functions of env, then WASI's supported ones, then its unsupported ones.
struct WasiFunction {
    const char *name;
    const char *params;
    bool has_result;
    uint8_t error; // of an unsupported function
    int8_t fd;     // the index of its descriptor; -1 if it has none
};
extern const WasiFunction wasi_table[];

// Whether two names of headers are the same.
bool same_name(std::string_view a, std::string_view b);

struct HostCall {
    PodHost &host;
    uint16_t number;
    const uint32_t *a; // the arguments
    PodMemory memory;
    Trap &trap;

    PodServices &services() { return host.services_; }
    std::string_view text(uint32_t pointer, uint32_t length) const {
        return {reinterpret_cast<const char *>(memory.bytes) + pointer, length};
    }
    Bytes bytes(uint32_t pointer, uint32_t length) const { return {memory.bytes + pointer, length}; }
    MutableBytes room(uint32_t pointer, uint32_t length) const { return {memory.bytes + pointer, length}; }
    void write(uint32_t pointer, Bytes data) const {
        std::copy(data.begin(), data.end(), memory.bytes + pointer);
    }
    void write_u32(uint32_t pointer, uint32_t value) const {
        store_le<uint32_t>(memory.bytes + pointer, value);
    }
    static uint64_t result(int32_t value) { return uint32_t(value); }

    // Whether the pod did not ask for what the function needs; its log says so once for each function.
    bool denied();
    // The pod's grant is for another pin, channel, bus or address.
    void log_denied_unit();
    bool is_first_denial();
    // The call goes on with the second half of the function when the wish has come true.
    uint64_t pause(const Wish &wish);
    uint64_t go_on(const Outcome &outcome);

#define K32_ABI_FUNCTION(name, params, result, group, grant) uint64_t name();
#include "kube32/generated/abi_table.inc"
#undef K32_ABI_FUNCTION
#define K32_WASI_FUNCTION(name, params, result) uint64_t wasi_##name();
#include "kube32/generated/abi_table.inc"
#undef K32_WASI_FUNCTION

    // http
    uint64_t send();
    void send_head();
    // call
    bool read_call(const uint32_t *at, ServiceCall &call);
    uint64_t answered(const Outcome &outcome);
    // events
    uint64_t publish(uint32_t most);
    uint64_t receive(bool waits, int32_t otherwise);
    // files
    int32_t path(uint32_t pointer, uint32_t length, bool root, std::string &found) const;
    int32_t any_path(uint32_t pointer, uint32_t length, std::string &found) const;
    // sockets: 0, or why the pod may use none
    int32_t find_sockets(PodSockets *&table);
    // device
    uint64_t device();
    // Pauses the call if the node's storage takes it. What the function returns then does not count.
    bool waits_for_storage(std::string_view place = {}, std::string_view target = {});
    // wasi
    using StringList = std::optional<JoinedString> (PodServices::*)(uint32_t);
    std::pair<uint32_t, uint32_t> sizes_of(StringList list);
    uint64_t store_sizes(StringList list);
    uint64_t store_strings(StringList list);
    uint64_t transfer(std::string *pending);
    uint64_t describe_stream(uint32_t size, uint32_t type_at);
    uint64_t store_time(uint32_t pointer, uint64_t ms);
    uint64_t fill_random(uint32_t done);
};

} // namespace kube32::wasm
