// Restores emptyDir volumes from a snapshot's FILES section as it streams in, without a second copy.
#pragma once

#include "volumes.hpp"

#include "kube32/wasm/state.hpp"

namespace kube32::kubelet {

// Splits "VOLUME/PATH". Error of kind refused for a path that could leave its volume.
Error split_path(std::string_view section, std::string_view path, std::string &volume, std::string &below);

class FilesReader final : public wasm::SectionReader {
  public:
    explicit FilesReader(EmptyDirs &volumes) : volumes_(volumes) {}
    // Empties the volumes if the section has begun and `finish` has not succeeded.
    ~FilesReader() override;

    void begin(uint32_t length) override;
    Error read(Bytes piece) override;
    // Keeps the files. Called once the snapshot's trailer has been verified.
    Error finish();

  private:
    void clear();
    size_t header_bytes() const;
    Error begin_entry();

    EmptyDirs &volumes_;
    std::optional<uint32_t> length_; // of an unfinished section
    std::string header_;             // of the next entry, as far as it has arrived
    std::shared_ptr<std::string> file_;
    size_t left_ = 0; // of the entry's content
};

} // namespace kube32::kubelet
