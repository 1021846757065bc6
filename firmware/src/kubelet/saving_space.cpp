#include "saving_space.hpp"

#include "luggage.hpp"

#include "kube32/formats/strings.hpp"
#include "kube32/platform/system.hpp"

#include <algorithm>

namespace kube32::kubelet {

namespace {

// The snapshot of one container, which is one file.
struct SavedFile {
    const PodWorker *pod;
    uint64_t bytes;
};

std::string qualified_name(const PodWorker &pod) {
    return pod.space() + "/" + pod.name();
}

// In the order in which they are written, and by the rules of Container::save.
std::vector<SavedFile> files_to_save(const Registry &registry, std::string_view skipped) {
    std::vector<SavedFile> files;
    for (const PodPtr &pod : in_saving_order(registry)) {
        if (pod->claim() != nullptr || pod->is_stopping() || is_listed(*pod, skipped)) {
            continue;
        }
        std::vector<std::string> left;
        uint64_t volume_bytes = 0;
        for (const auto &[name, volume] : volumes_to_save(pod->empty_dirs(), left)) {
            volume_bytes += volume->snapshot_bytes();
        }
        for (const auto &container : pod->containers()) {
            Run *run = container->run();
            if (run != nullptr && !run->has_ended() && run->entry_point().empty()) {
                const uint64_t state_bytes = run->memory_bytes() + container->saved_config_bytes();
                files.push_back({pod.get(), state_bytes + volume_bytes + limits::pod_saved_overhead_bytes});
            }
        }
    }
    return files;
}

// A file is contiguous, and goes into the gap that is the largest when it begins.
bool fit_in_gaps(const std::vector<SavedFile> &files, std::vector<uint64_t> gaps) {
    for (const SavedFile &file : files) {
        const auto largest = std::ranges::max_element(gaps);
        if (largest == gaps.end() || *largest < file.bytes) {
            return false;
        }
        *largest -= file.bytes;
    }
    return true;
}

// The gaps that remain once a file of `reserved_bytes` has been written.
std::optional<std::vector<uint64_t>> gaps_beside(uint64_t reserved_bytes) {
    std::optional<std::vector<uint64_t>> gaps = platform::free_file_gaps();
    if (gaps && !gaps->empty()) {
        uint64_t &largest = *std::ranges::max_element(*gaps);
        largest -= std::min(largest, reserved_bytes);
    }
    return gaps;
}

} // namespace

std::vector<PodPtr> in_saving_order(const Registry &registry) {
    std::vector<PodPtr> order;
    for (const bool drivers : {false, true}) {
        for (const PodPtr &pod : registry.all()) {
            if (pod->is_driver() == drivers) {
                order.push_back(pod);
            }
        }
    }
    return order;
}

bool is_listed(const PodWorker &pod, std::string_view list) {
    return contains("," + std::string(list) + ",", "," + qualified_name(pod) + ",");
}

SavingSpace check_saving_space(const Registry &registry, Modules &modules, std::string_view skipped,
                               uint64_t reserved_bytes) {
    std::vector<SavedFile> files = files_to_save(registry, skipped);
    std::optional<std::vector<uint64_t>> gaps = gaps_beside(reserved_bytes);
    const bool is_short =
        gaps && (platform::free_file_bytes() < reserved_bytes || !fit_in_gaps(files, *gaps));
    if (is_short && modules.make_room()) {
        gaps = gaps_beside(reserved_bytes);
    }
    SavingSpace space;
    if (!gaps) {
        return space;
    }
    for (const SavedFile &file : files) {
        space.needed_bytes += file.bytes;
    }
    for (const uint64_t gap : *gaps) {
        space.free_bytes += gap;
    }
    const bool is_fragmented = space.needed_bytes <= space.free_bytes;
    while (!fit_in_gaps(files, *gaps)) {
        const PodWorker *const pod = std::ranges::max_element(files, {}, &SavedFile::bytes)->pod;
        space.excess.push_back(qualified_name(*pod));
        std::erase_if(files, [pod](const SavedFile &file) { return file.pod == pod; });
    }
    if (is_fragmented && !space.excess.empty()) { // the sum would not explain the refusal
        space.free_bytes = *std::ranges::max_element(*gaps);
    }
    return space;
}

} // namespace kube32::kubelet
