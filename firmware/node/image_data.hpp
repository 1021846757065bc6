// Keeps the data of a control plane's image (api/data/image_data.hpp), which the image names by its SHA-256.
//
// The data's home is the inactive OTA slot, so it takes no storage and survives a change of role. An update
// needs that slot, so the data passes through files:
//
// 1. kube32-build stores the new image's data as a Module.
// 2. The running image copies its own data to a file, and the new image overwrites the slot.
// 3. The image that remains after the trial writes its data to the slot that is inactive then.
//
// A copy is deleted only after the next one has been verified, so a power cut never leaves an image without
// its data. A worker does not read the data, and receives a new image's data after the trial.
#pragma once

#include "kube32/formats/sha256.hpp"
#include "kube32/kubelet/firmware.hpp"
#include "kube32/platform/system.hpp"

namespace kube32::node {

// The part of the inactive slot that holds the data.
class DataSlot {
  public:
    static constexpr size_t sector_bytes = 4096;

    virtual Error read_data(size_t offset, MutableBytes into) = 0;
    // `piece` lies within one sector, which is erased first if `offset` is its start.
    virtual Error write_data(size_t offset, Bytes piece) = 0;

  protected:
    ~DataSlot() = default;
};

class ImageData final : public kubelet::ImageData {
  public:
    // `sha256` must outlive the object. `folder` is the node's data folder.
    ImageData(DataSlot &slot, std::string_view sha256, size_t bytes, const std::string &folder);

    // Returns false if the data is missing or unreadable.
    bool read(size_t offset, MutableBytes into);

    std::string_view sha256() const override { return sha256_; }
    Place place() override;
    size_t bytes_to_vacate() override;
    Error vacate_slot() override;
    Error receive(size_t offset, Bytes piece) override;
    bool return_to_slot() override;

  private:
    bool has_digest(Sha256 &hash);
    bool is_in_slot();
    bool is_in_file();
    Error copy_to_file();

    DataSlot &slot_;
    const std::string_view sha256_;
    const size_t bytes_;
    const std::string own_path_, module_path_;
    platform::KeptFile file_; // it is verified, and it stays readable if its Module is deleted
    bool is_slot_verified_ = false;
    bool has_check_failed_ =
        false; // a read or a hash has failed, so a copy may exist that was not recognized
    bool is_settled_ = false;
    size_t returned_bytes_ = 0;
};

} // namespace kube32::node
