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

// Its value is the build in which native code crashed.
constexpr std::string_view crashed_setting = "native-crashed";
constexpr size_t build_bytes = 8;
// Interrupts are off while the cache is invalidated, so that is done in pieces.
constexpr uint32_t invalidated_bytes = 4096;

bool has_crashed;

} // namespace

void board::note_native_crash(node::Reset reset, std::string &crash) {
    const std::string build = hex(Bytes(esp_app_get_description()->app_elf_sha256, build_bytes));
    const bool was_running = std::exchange(retained().native_activity, 0) == wasm::native::activity_mark;
    const bool is_new = was_running && (reset == node::Reset::panic || reset == node::Reset::watchdog);
    if (is_new) {
        static_cast<void>(set_setting(crashed_setting, build)); // else the next crash tries again
        crash.insert(0, crash.empty() ? "watchdog" : "");
        crash.insert(0, "in native code, so pods run as bytecode until the next firmware update: ");
    }
    has_crashed = is_new || setting(crashed_setting) == build;
    wasm::native::keep_activity_in(retained().native_activity);
}

bool platform::allows_native_code() {
    return !has_crashed && !board::is_disabled(node::technique::native_code) && has_external_ram();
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
