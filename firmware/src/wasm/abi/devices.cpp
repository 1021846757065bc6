// Devices of boards and blobs. A node without them says so.
#include "host_call.hpp"

#include "kube32/generated/names.hpp"
#include "kube32/wasm/device_call.hpp"
#include "kube32/wasm/grants.hpp"

namespace kube32::wasm {

using namespace abi;

namespace {

#define K32_ABI_FUNCTION(name, params, result, group, grant)                                                 \
    static_assert(std::string_view(#group) == "call" || std::string_view(#group) == "kernel" ||              \
                  sizeof(params) - 1 <= DeviceCall::most_arguments);
#include "kube32/generated/abi_table.inc"
#undef K32_ABI_FUNCTION

DeviceCall device_call(const HostCall &call) {
    DeviceCall made{AbiFunctionId(call.number), {}, call.memory};
    std::copy_n(call.a, abi_table[call.number].params.size(), made.arguments);
    return made;
}

} // namespace

bool may_use_files(const Module &module) {
    return std::ranges::any_of(module.imports, [](uint16_t number) {
        return number < abi_functions &&
               (abi_table[number].is_for_files || AbiFunctionId(number) == AbiFunctionId::k32_resp_asset ||
                AbiFunctionId(number) == AbiFunctionId::k32_need);
    });
}

uint64_t HostCall::device() {
    if (denied()) {
        return result(K32_ERR_PERM);
    }
    if (!services().has_device(abi_table[number].grant)) {
        return result(K32_ERR_NODEV);
    }
    const std::optional<int32_t> done = services().call_device(device_call(*this));
    if (done == K32_ERR_PERM) {
        log_denied_unit();
    }
    return done ? result(*done) : pause({Wish::Kind::device, 0, 0, {}});
}

uint64_t HostCall::esp32_chip_temp_read() {
    if (denied()) {
        return result(K32_ERR_PERM);
    }
    if (!memory.holds(a[0], 4)) {
        return result(K32_ERR_FAULT);
    }
    const std::optional<int32_t> reading = services().chip_milli_degrees();
    if (!reading) {
        return result(K32_ERR_IO);
    }
    write_u32(a[0], uint32_t(*reading));
    return 0;
}

// 0 if every device of the list is granted and here, -1 if one was not asked for, -19 if it is not here.
uint64_t HostCall::k32_need() {
    if (!memory.holds(a[0], a[1])) {
        return result(K32_ERR_FAULT);
    }
    if (a[1] > uint32_t(K32_NEED_MAX_BYTES)) {
        return result(K32_ERR_INVAL);
    }
    constexpr std::string_view between = ", \t\n\v\f\r";
    std::string_view list = text(a[0], a[1]);
    bool all_granted = true;
    bool all_here = true;
    for (;;) {
        list.remove_prefix(std::min(list.find_first_not_of(between), list.size()));
        if (list.empty()) {
            break;
        }
        const std::string_view name = list.substr(0, list.find_first_of(between));
        list.remove_prefix(name.size());
        if (name == names::need_directories) {
            continue;
        }
        const Grant grant = grant_named(name);
        if (grant == Grant::none) {
            return result(K32_ERR_INVAL);
        }
        all_granted = all_granted && services().has(grant);
        all_here =
            all_here && (grant == Grant::ipc || grant == Grant::chip_temp || services().has_device(grant));
    }
    return result(!all_granted ? int32_t(K32_ERR_PERM) : all_here ? 0 : int32_t(K32_ERR_NODEV));
}

bool HostCall::waits_for_storage(std::string_view place, std::string_view target) {
    const bool waits = services().call_storage(device_call(*this), place, target);
    if (waits) {
        pause({Wish::Kind::device, 0, 0, {}});
    }
    return waits;
}

uint64_t HostCall::k32_blob_open() {
    return waits_for_storage() ? 0 : result(K32_ERR_NODEV);
}

// Without storage, no blob can be open.
uint64_t HostCall::k32_blob_size() {
    return waits_for_storage() ? 0 : result(K32_ERR_BADF);
}
uint64_t HostCall::k32_blob_read() {
    return k32_blob_size();
}
uint64_t HostCall::k32_blob_mapped() {
    return k32_blob_size();
}
uint64_t HostCall::k32_blob_close() {
    return k32_blob_size();
}

} // namespace kube32::wasm
