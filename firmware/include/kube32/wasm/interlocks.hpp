// The claims of k32_interlock. host/kube32/wasm/interlocks.py gives the same results.
#pragma once

#include <cstdint>
#include <forward_list>
#include <string>
#include <string_view>

namespace kube32::wasm {

// Those of one node. An owner stands for a container.
class Interlocks {
  public:
    // The result of k32_interlock.
    int32_t operate(const void *owner, std::string_view space, std::string_view name, uint32_t operation);
    void forget(const void *owner);

  private:
    struct Member {
        std::string key;
        const void *owner;
        int32_t claim;
    };
    std::forward_list<Member> members_;
    int32_t last_claim_ = 0;
};

} // namespace kube32::wasm
