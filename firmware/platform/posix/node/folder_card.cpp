// FAT's rules for names, on a Linux file system. As in FatFs, only a name's end loses its dots and spaces.
#include "folder_card.hpp"

#include "kube32/formats/strings.hpp"

#include <dirent.h>
#include <strings.h>
#include <sys/statvfs.h>

#include <algorithm>

namespace kube32::node {

namespace {

bool is_fat_name(std::string_view name) {
    return !name.empty() && name.find_first_of("\"*:<>?|\x7F") == name.npos &&
           std::none_of(name.begin(), name.end(), [](char c) { return uint8_t(c) < ' '; });
}

// Changes the case of `name` to that of the folder's entry, if it has one.
void match_case(const std::string &folder, std::string &name) {
    const heap::OffBoard of_the_c_library;
    DIR *directory = opendir(folder.c_str());
    if (directory == nullptr) {
        return;
    }
    while (const dirent *entry = readdir(directory)) {
        if (strcasecmp(entry->d_name, name.c_str()) == 0) {
            std::copy_n(entry->d_name, name.size(), name.begin());
            break;
        }
    }
    closedir(directory);
}

} // namespace

bool FolderCard::measure(wasm::VolumeSpace &into) const {
    struct statvfs64 disk{};
    if (statvfs64(root(), &disk) != 0) {
        return false;
    }
    into = {(disk.f_blocks - disk.f_bfree + disk.f_bavail) * disk.f_frsize, disk.f_bavail * disk.f_frsize};
    return true;
}

// A file that exists under the exact name stays reachable, whatever its name is.
bool FolderCard::apply_fat_names(std::string &path) const {
    std::string found = folder_;
    for (std::string_view rest = std::string_view(path).substr(folder_.size()); !rest.empty();) {
        std::string name(consume_until(rest, '/'));
        if (name.empty()) {
            continue;
        }
        found += '/';
        if (access((found + name).c_str(), F_OK) != 0) {
            name.erase(name.find_last_not_of(". ") + 1);
            if (!is_fat_name(name)) {
                return false;
            }
            match_case(found, name);
        }
        found += name;
    }
    path = std::move(found);
    return true;
}

} // namespace kube32::node
