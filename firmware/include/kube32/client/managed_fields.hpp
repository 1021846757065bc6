// Drops metadata.managedFields from JSON while it arrives. A node never reads that member, which is up to
// half of an object, so it never takes memory.
#pragma once

#include "kube32/base/bytes.hpp"

#include <string>

namespace kube32::client {

class ManagedFieldsFilter {
  public:
    // `wrappers`: how many JSON objects enclose each API object; 1 in a watch.
    explicit ManagedFieldsFilter(uint32_t wrappers) : object_depth_(wrappers + 1) {}
    // Appends the next piece, at most its size. `text` must end with the earlier pieces of the same object.
    void append(Bytes piece, std::string &text);

  private:
    bool keeps(char c, std::string &text);

    uint32_t object_depth_;
    uint32_t depth_ = 0;
    bool is_in_string_ = false;
    bool is_escaped_ = false;
    bool is_in_metadata_ = false;
    bool is_skipping_ = false;
};

} // namespace kube32::client
