// What lets a process behave like a board: files on flash, and a clock that can be set.
#pragma once

#include "kube32/storage/flash_files.hpp"

namespace kube32::platform {

// While flash is mounted, the file functions use it for all paths below this folder.
inline constexpr std::string_view flash_folder = "flash:";
void mount(FlashFiles *files);
FlashFiles *mounted();
// The path on the mounted flash; nothing for other files.
std::optional<std::string_view> on_flash(std::string_view path);

// Takes effect only for this process, and only while the system's clock is not set.
void set_clock(uint64_t unix_s);

} // namespace kube32::platform
