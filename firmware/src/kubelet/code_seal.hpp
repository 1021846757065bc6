// A seal proves that this board has translated a file's code from one module, with one firmware
// (docs/internals/interpreter.md, "Code cache").
//
// It follows the code: the offset of each function, their number, and an HMAC-SHA256. Numbers have 32 bits.
#pragma once

#include "kube32/base/bytes.hpp"
#include "kube32/formats/sha256.hpp"
#include "kube32/wasm/module.hpp"

#include <optional>
#include <string>
#include <string_view>

namespace kube32::kubelet {

class CodeSeal {
  public:
    // The parts of a file whose seal is valid.
    struct Opened {
        Bytes code;
        Bytes offsets;

        // Completes a module that was loaded without its function bodies. False if memory is short.
        bool place_functions(wasm::Module &module) const;
    };

    // Both digests are in hex.
    CodeSeal(std::string_view key, std::string_view firmware, std::string_view module);

    static size_t bytes_for(size_t functions);
    // Nothing unless the file ends in the seal of its content.
    std::optional<Opened> open(Bytes file) const;
    // The end of a seal. `content` has hashed all that precedes it. Nothing if memory is short.
    std::optional<Digest> tag_of(Sha256 &content) const;

  private:
    const std::string_view key_;
    const std::string subject_;
};

} // namespace kube32::kubelet
