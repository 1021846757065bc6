// A flash partition in an image file, as kube32-sim keeps its journal.
#pragma once

#include "kube32/base/result.hpp"
#include "kube32/storage/flash.hpp"

namespace kube32::node {

class FileFlash final : public Flash {
  public:
    FileFlash() = default;
    ~FileFlash() override;
    FileFlash(const FileFlash &) = delete;
    FileFlash &operator=(const FileFlash &) = delete;

    // Locks the file, and creates it erased if it is missing. An existing one keeps its size.
    Error open(const std::string &path, uint64_t bytes);
    // Deletes the file. Its content stays usable until this is destroyed, and is never synced.
    void make_volatile();

    const k32l::Geometry &geometry() const override { return geometry_; }
    Bytes image() const override { return image_; }
    Error erase(uint32_t slot) override;
    Error program(uint64_t offset, Bytes data) override;
    Error sync() override;

    // For tests: kills the process in the middle of the flash operation with this number, counted from now
    // over all partitions. An operation is an erase or the programming of a page. Async-signal-safe.
    static void cut_power_at(int operation);

  private:
    Error failed() const;
    Error put(uint64_t offset, Bytes data, size_t operation_bytes);

    std::string path_;
    int file_ = -1;
    bool is_volatile_ = false;
    k32l::Geometry geometry_;
    Bytes image_;
};

} // namespace kube32::node
