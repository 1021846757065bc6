// Searches the contract's table of grants.
#include "kube32/wasm/grants.hpp"

namespace kube32::wasm {

namespace {

bool key_matches(std::string_view key, std::string_view name) {
    return key.ends_with('-') ? name.starts_with(key) : name == key;
}

} // namespace

abi::Grant grant_for(abi::GrantSource source, std::string_view name) {
    for (const abi::GrantKey &key : abi::grant_keys) {
        if (key.source == source && key_matches(key.name, name)) {
            return key.grant;
        }
    }
    return abi::Grant::none;
}

abi::Grant grant_named(std::string_view device) {
    for (const abi::GrantKey &key : abi::grant_keys) {
        std::string_view last = key.name;
        last.remove_prefix(last.find('/') + 1);
        if (device == abi::grants[int(key.grant)].name ||
            (key.source != abi::GrantSource::annotations && key_matches(last, device))) {
            return key.grant;
        }
    }
    return abi::Grant::none;
}

} // namespace kube32::wasm
