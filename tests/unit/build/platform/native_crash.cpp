// Each argument is one boot of a build, named by a letter, and how it ends while native code runs: with a
// panic of core 0 or 1, with one of an unknown core (u), with a watchdog that leaves no record (w), or not at
// all. It prints whether each boot may use native code, and whether it blames native code for the last crash.
#include "platform/esp32s3/crash.hpp"
#include "platform/esp32s3/native_code.hpp"
#include "platform/esp32s3/rtc_memory.hpp"
#include "platform/esp32s3/settings.hpp"
#include "platform/esp32s3/switches.hpp"

#include "kube32/formats/sha256.hpp"
#include "kube32/platform/external_ram.hpp"
#include "kube32/platform/native_code.hpp"
#include "kube32/wasm/native.hpp"

#include <idf.h>

#include <cstdio>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

using namespace kube32;

namespace {

// What outlasts a boot, which is a process.
struct Chip {
    board::Retained rtc;
    std::array<char, 32> setting;
} *chip;
esp_app_desc_t image;

} // namespace

bool g_panic_abort;
char *g_panic_abort_details;

board::Retained &board::retained() {
    return chip->rtc;
}
std::string board::setting(std::string_view) {
    return chip->setting.data();
}
Error board::set_setting(std::string_view, std::string_view value) {
    chip->setting = {};
    value.copy(chip->setting.data(), chip->setting.size() - 1);
    return {};
}
node::Techniques board::disabled_techniques() {
    return 0;
}
bool platform::has_external_ram() {
    return true;
}
std::string kube32::hex(Bytes bytes) {
    return {char(bytes[0])};
}
void wasm::native::keep_activity_in(volatile uint32_t &) {}
const esp_app_desc_t *esp_app_get_description() {
    return &image;
}
bool esp_stack_ptr_is_sane(uint32_t) {
    return false;
}

// NOLINTBEGIN(bugprone-reserved-identifier): the linker sets the names
extern "C" void __wrap_esp_panic_handler(panic_info_t *panic);
extern "C" void __real_esp_panic_handler(panic_info_t *) {}
// NOLINTEND(bugprone-reserved-identifier)

namespace {

void boot(char build, node::Reset reset, char end) {
    image.app_elf_sha256[0] = uint8_t(build);
    std::string crash = board::take_crash();
    board::note_native_crash(reset, crash);
    const bool is_on = platform::native_code_permit() == platform::NativeCodePermit::granted;
    std::printf("%s%s\n", is_on ? "on" : "off", crash.starts_with("in native code") ? " blames" : "");
    (void)std::fflush(stdout);
    chip->rtc.native_activity = is_on ? wasm::native::activity_mark : 0;
    if (end != 'w' && end != 0) {
        const XtExcFrame registers{};
        panic_info_t panic{end == 'u' ? -1 : end - '0', "IllegalInstruction", &registers};
        __wrap_esp_panic_handler(&panic);
    }
}

} // namespace

int main(int count, char **arguments) {
    chip = static_cast<Chip *>(
        mmap(nullptr, sizeof(Chip), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0));
    node::Reset reset = node::Reset::software;
    for (int number = 1; number < count; number++) {
        const char end = arguments[number][1];
        if (fork() == 0) {
            boot(arguments[number][0], reset, end);
            return 0;
        }
        wait(nullptr);
        reset = end == 0 ? node::Reset::software : end == 'w' ? node::Reset::watchdog : node::Reset::panic;
    }
}
