// Finds the host function that a pod calls, and goes on with one that paused.
#include "host_call.hpp"

#include "kube32/generated/messages.hpp"

namespace kube32::wasm {

namespace {

using Function = uint64_t (HostCall::*)();
#define K32_CALL_http(name) &HostCall::name
#define K32_CALL_node(name) &HostCall::name
#define K32_CALL_call(name) &HostCall::name
#define K32_CALL_events(name) &HostCall::name
#define K32_CALL_files(name) &HostCall::name
#define K32_CALL_blobs(name) &HostCall::name
#define K32_CALL_sockets(name) &HostCall::name
#define K32_CALL_devices(name) &HostCall::name
#define K32_CALL_device(name) &HostCall::device
#define K32_CALL_kernel(name) nullptr // no module gets a number for these
constexpr Function functions[] = {
#define K32_ABI_FUNCTION(name, params, result, group, grant) K32_CALL_##group(name),
#include "kube32/generated/abi_table.inc"
#undef K32_ABI_FUNCTION
#define K32_WASI_FUNCTION(name, params, result) &HostCall::wasi_##name,
#include "kube32/generated/abi_table.inc"
#undef K32_WASI_FUNCTION
};

} // namespace

bool same_name(std::string_view a, std::string_view b) {
    const auto lower = [](char c) { return c >= 'A' && c <= 'Z' ? char(c + ('a' - 'A')) : c; };
    return std::equal(a.begin(), a.end(), b.begin(), b.end(),
                      [&](char x, char y) { return lower(x) == lower(y); });
}

uint64_t PodHost::call(uint16_t number, const uint32_t *arguments, PodMemory memory, Trap &trap) {
    if (number >= std::size(functions)) {
        const WasiFunction &unsupported = wasi_table[number - abi_functions];
        const bool is_closed = unsupported.fd >= 0 && arguments[unsupported.fd] >= abi::wasi::streams;
        return is_closed ? abi::wasi::badf : unsupported.error;
    }
    HostCall call{*this, number, arguments, memory, trap};
    return (call.*functions[number])();
}

Trap PodHost::poll() {
    const Trap trap = services_.poll();
    if (trap == Trap::paused) {
        wish_ = {};
    }
    return trap;
}

uint64_t PodHost::go_on(const Outcome &outcome, PodMemory memory, Trap &trap) {
    return HostCall{*this, 0, arguments_, memory, trap}.go_on(outcome);
}

bool HostCall::is_first_denial() {
    uint8_t &told = host.denied_[number / 8];
    const auto bit = uint8_t(1u << number % 8);
    const bool is_first = !(told & bit);
    told |= bit;
    return is_first;
}

void HostCall::log_denied_unit() {
    if (is_first_denial()) {
        services().log(filled(kube32::text::statuses::firewall_unit,
                              {Field(abi_table[number].name), Field(unsigned(a[0]))}));
    }
}

bool HostCall::denied() {
    const AbiFunction &function = abi_table[number];
    if (services().has(function.grant)) {
        return false;
    }
    if (is_first_denial()) {
        services().log(filled(kube32::text::statuses::firewall,
                              {Field(function.name), Field(abi::grants[int(function.grant)].wanted)}));
    }
    return true;
}

uint64_t HostCall::pause(const Wish &wish) {
    host.wish_ = wish;
    host.arguments_ = a; // they stay on the pod's stack
    trap = Trap::paused;
    return 0;
}

uint64_t HostCall::go_on(const Outcome &outcome) {
    switch (host.wish_.kind) {
    case Wish::Kind::message:
        return receive(!outcome.late, abi::K32_ERR_TIMEOUT);
    case Wish::Kind::room:
        return outcome.late ? result(abi::K32_ERR_IO) : send();
    case Wish::Kind::answer:
        return answered(outcome);
    case Wish::Kind::device:
        return result(outcome.status);
    default:
        return host.wish_.random_bytes == 0 ? 0 : fill_random(host.wish_.random_bytes);
    }
}

} // namespace kube32::wasm
