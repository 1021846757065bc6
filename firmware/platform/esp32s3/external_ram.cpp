// Whether this board has PSRAM: the same image runs with it and without.
#include "kube32/platform/external_ram.hpp"
#include "kube32/platform/profile.hpp"

#include <esp_psram.h>
#include <sdkconfig.h>

namespace kube32::platform {

bool has_external_ram() {
#if CONFIG_SPIRAM
    return esp_psram_is_initialized();
#else // a board that cannot have PSRAM is built without its driver
    return false;
#endif
}

unsigned profile() {
    return has_external_ram() ? 0 : 1;
}

} // namespace kube32::platform
