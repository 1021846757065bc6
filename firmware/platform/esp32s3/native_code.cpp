// Native code runs from the `modules` partition, through the mapping that also reads it.
#include "native_code.hpp"

#include "files.hpp"
#include "rtc_memory.hpp"
#include "settings.hpp"
#include "switches.hpp"

#include "kube32/formats/sha256.hpp"
#include "kube32/platform/external_ram.hpp"
#include "kube32/platform/native_code.hpp"
#include "kube32/wasm/native.hpp"

#include <esp_app_desc.h>
#include <esp_cache.h>
#include <soc/ext_mem_defs.h>

#include <utility>

namespace kube32 {

namespace {

constexpr size_t build_bytes = sizeof(board::CrashRecord::build);
// Interrupts are off while the cache is invalidated, so that is done in pieces.
constexpr uint32_t invalidated_bytes = 4096;

bool has_crashed;

} // namespace

// The panic handler has cleared the activity word if another core crashed. After an update or a rollback,
// the build that crashed is not the one that runs now.
void board::note_native_crash(node::Reset reset, std::string &crash) {
    const std::string build = hex(Bytes(esp_app_get_description()->app_elf_sha256, build_bytes));
    const bool was_running = std::exchange(retained().native_activity, 0) == wasm::native::activity_mark;
    has_crashed = setting(node::native_crash_setting) == build;
    wasm::native::keep_activity_in(retained().native_activity);
    if (!was_running || (reset != node::Reset::panic && reset != node::Reset::watchdog)) {
        return;
    }
    const std::string crashed_build = crash.empty() ? build : hex(retained().crash.build);
    if (!has_crashed) { // the setting holds one build, and this one matters most
        static_cast<void>(set_setting(node::native_crash_setting, crashed_build)); // else the next crash does
        has_crashed = crashed_build == build;
    }
    crash.insert(0, crash.empty() ? "watchdog" : "");
    crash.insert(0, "in native code, so that build runs pods as bytecode: ");
}

platform::NativeCodePermit platform::native_code_permit() {
    if (!has_external_ram()) {
        return NativeCodePermit::no_psram;
    }
    if (board::is_disabled(node::technique::native_code)) {
        return NativeCodePermit::disabled;
    }
    return has_crashed ? NativeCodePermit::crashed : NativeCodePermit::granted;
}

// The two buses share one MMU table, so each mapped page has an address on both.
uintptr_t platform::make_executable(Bytes content) {
    const FlashFiles *files = board::flash_files();
    if (files == nullptr || !files->is_here(content)) {
        return 0;
    }
    const uintptr_t address =
        reinterpret_cast<uintptr_t>(content.data()) - SOC_MMU_DBUS_VADDR_BASE + SOC_MMU_IBUS_VADDR_BASE;
    for (uint32_t done = 0; done < content.size(); done += invalidated_bytes) { // a file has whole sectors
        constexpr int invalidate = ESP_CACHE_MSYNC_FLAG_DIR_M2C | ESP_CACHE_MSYNC_FLAG_TYPE_INST;
        if (esp_cache_msync(reinterpret_cast<void *>(address + done), invalidated_bytes, invalidate) !=
            ESP_OK) {
            return 0;
        }
    }
    return address;
}

void platform::lend_file(Bytes content, FileBorrower &borrower) {
    if (FlashFiles *files = board::flash_files()) {
        files->lend(content, borrower);
    }
}

} // namespace kube32
