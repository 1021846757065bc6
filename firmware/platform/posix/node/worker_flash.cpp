// Opens the images as platform/esp32s3/files.cpp opens the partitions.
#include "worker_flash.hpp"

#include "../board.hpp"

#include "kube32/generated/k32l_layout.hpp"
#include "kube32/storage/worker_log.hpp"

namespace kube32::node {

namespace {

constexpr char images_folder[] = "/flash";

} // namespace

WorkerFlash::~WorkerFlash() {
    if (files_) {
        platform::mount(nullptr);
    }
}

Error WorkerFlash::mount(const std::string &data_dir) {
    const std::string folder = data_dir + images_folder;
    Error error = journal_.open(folder + "/journal.img", limits::journals[0].bytes);
    error = error ? std::move(error) : modules_.open(folder + "/modules.img", k32l::modules_partition_bytes);
    if (error) {
        return error;
    }
    auto opened = FlashLog::open(journal_, worker_log_options(journal_.geometry()));
    if (!opened) {
        return Error(opened.error().kind(),
                     folder + "/journal.img cannot be read: " + std::string(opened.error().text()));
    }
    log_.emplace(std::move(*opened));
    while (log_->next_recovered()) { // files are read on demand
    }
    platform::mount(&files_.emplace(*log_, modules_));
    return {};
}

void WorkerFlash::remove(const std::string &data_dir) {
    platform::remove_folder(data_dir + images_folder);
}

} // namespace kube32::node
