// JSON in a compact form that is read in place, for objects that a node keeps.
//
// A Pod takes about a fifth of its text and index. The form exists only in RAM, so it may change with any
// version: a sequence of tokens, in which common strings are one byte and repeated ones refer back.
#pragma once

#include "kube32/json/view.hpp"

namespace kube32 {

class PackedJson {
  public:
    // Errors as Json::parse. The text is not needed afterwards.
    static Error parse(std::string_view text, PackedJson &into);

    // Nothing, unless `parse` succeeded.
    JsonView root() const { return JsonView(tokens_.data()); }
    // A copy of these can be read with JsonView too.
    std::span<const uint8_t> tokens() const { return tokens_; }

  private:
    Array<uint8_t, ScratchAllocator> tokens_;
};

} // namespace kube32
