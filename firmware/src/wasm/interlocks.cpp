// The claims of the outputs of a node that belong to an interlock.
#include "kube32/wasm/interlocks.hpp"

#include "kube32/base/interrupts.hpp"
#include "kube32/generated/abi.hpp"

namespace kube32::wasm {

using namespace abi;

int32_t Interlocks::operate(const void *owner, std::string_view space, std::string_view name,
                            uint32_t operation) {
    if (name.empty() || name.size() > interlock_name_bytes || operation > uint32_t(K32_INTERLOCK_CLAIM)) {
        return K32_ERR_INVAL;
    }
    std::string key(space);
    key.append("/").append(name);
    Member *found = nullptr;
    uint32_t owned = 0;
    for (Member &member : members_) {
        if (member.key == key) {
            found = &member;
        } else if (member.owner == owner) {
            owned++;
        }
    }
    if (operation == uint32_t(K32_INTERLOCK_READ)) {
        return found != nullptr ? found->claim : int32_t(K32_ERR_NOENT);
    }
    if (owned >= interlock_members) {
        return K32_ERR_NOMEM;
    }
    if (found == nullptr) {
        found = &members_.emplace_front(Member{std::move(key), owner, 0});
    }
    interrupts::raise(interrupts::claim);
    found->owner = owner;
    found->claim = 0;
    if (operation == uint32_t(K32_INTERLOCK_CLAIM)) {
        last_claim_ = last_claim_ % INT32_MAX + 1;
        found->claim = last_claim_;
    }
    return found->claim;
}

void Interlocks::forget(const void *owner) {
    if (members_.remove_if([owner](const Member &member) { return member.owner == owner; }) != 0) {
        interrupts::raise(interrupts::claim);
    }
}

} // namespace kube32::wasm
