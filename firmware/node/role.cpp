// Role changes.
#include "role.hpp"

#include "kube32/generated/messages_image_data.hpp"
#include "kube32/generated/messages_roles.hpp"
#include "kube32/platform/system.hpp"
#include "kube32/storage/flash_files.hpp"

#include <algorithm>

namespace kube32::node {

namespace {

// The role whose data is on the flash, from a change until that data is deleted.
constexpr std::string_view former_role = "former_role";

std::string_view stored_role(const Machine &machine) {
    return wants_control_plane(machine) ? control_plane_role : worker_role;
}

} // namespace

bool wants_control_plane(const Machine &machine) {
    return machine.setting("role") == control_plane_role;
}

Error check_control_plane(const Machine &machine) {
    if (!machine.has_psram()) {
        return Error::of(ErrorKind::argument, text::roles::no_psram);
    }
    return machine.can_be_control_plane() ? Error()
                                          : Error::of(ErrorKind::argument, text::roles::no_component);
}

Error set_role(Machine &machine, std::string_view role) {
    const bool is_control_plane = role == control_plane_role;
    if (!is_control_plane && role != worker_role) {
        return Error::of(ErrorKind::argument, text::roles::unknown);
    }
    Error error = is_control_plane ? check_control_plane(machine) : Error();
    if (!error && is_control_plane && !machine.has_image_data()) {
        error = Error::of(ErrorKind::argument, text::image_data::missing);
    }
    if (!error && is_control_plane != wants_control_plane(machine) && machine.setting(former_role).empty()) {
        error = machine.set(former_role, stored_role(machine));
    }
    return error ? std::move(error) : machine.set("role", role);
}

bool has_changed_role(Machine &machine) {
    const std::string former = machine.setting(former_role);
    if (former != stored_role(machine)) {
        return !former.empty();
    }
    if (const Error error = machine.set(former_role, "")) { // the change was undone
        machine.report(error.text());
    }
    return false;
}

Error forget_worker(Machine &machine, const std::string &folder) {
    platform::remove_file(folder + "/credentials.json");
    platform::remove_file(folder + "/routes.json");
    platform::remove_folder(folder + "/pods");
    platform::remove_folder(folder + "/outputs");
    platform::remove_folder(folder + std::string(cache_folder));
    if (platform::folder_entries(folder + "/pki").empty()) { // else it is a control plane's restored backup
        platform::remove_folder(folder + "/modules");
        platform::remove_folder(folder + "/modules-programs");
    }
    Error error = machine.set("token", "");
    error = error ? std::move(error) : machine.set("api", "");
    return error ? std::move(error) : machine.set(former_role, "");
}

Error forget_control_plane(Machine &machine, Flash *journal) {
    for (uint32_t slot = 0; journal != nullptr && slot < journal->geometry().sectors; slot++) {
        const Bytes sector = journal->image().subspan(size_t(slot) * k32l::sector_bytes, k32l::sector_bytes);
        const bool is_blank =
            std::all_of(sector.begin(), sector.end(), [](uint8_t byte) { return byte == 0xFF; });
        if (Error error = is_blank ? Error() : journal->erase(slot)) {
            return error;
        }
    }
    Error error = machine.set("plain", "");
    error = error ? std::move(error) : machine.set("budget", "");
    return error ? std::move(error) : machine.set(former_role, "");
}

} // namespace kube32::node
