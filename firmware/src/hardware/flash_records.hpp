// The records of a FlashVolume (docs/internals/formats.md#k32f).
#pragma once

#include "kube32/generated/limits.hpp"
#include "kube32/storage/flash_log.hpp"

namespace kube32::hardware::k32f {

constexpr char entry_tag = 'E';
constexpr char block_tag = 'B';
constexpr size_t entry_header_bytes = 8;
constexpr size_t block_key_bytes = 7;
constexpr size_t longest_path = 255;
constexpr uint32_t block_bytes = limits::flash_storage_block_bytes;
constexpr uint32_t largest_record =
    k32l::record_header::bytes + 1 + longest_path + entry_header_bytes + block_bytes;

inline std::string entry_key(std::string_view path) {
    return std::string(1, entry_tag).append(path);
}

} // namespace kube32::hardware::k32f
