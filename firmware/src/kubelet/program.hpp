// A pod's stored Python program, which it reads from flash (docs/internals/python.md, "Delivery").
#pragma once

#include "kube32/client/api.hpp"
#include "kube32/platform/system.hpp"
#include "kube32/wasm/memory_volume.hpp"

namespace kube32::kubelet {

struct Program {
    std::string digest;
    platform::KeptFile file;
    std::string_view code; // within the file
};
using ProgramPtr = std::shared_ptr<const Program>;

// Empty unless the text is a reference to a stored program, or the pod has one.
std::string program_digest(std::string_view reference);
std::string program_digest(const client::Object &pod);
// nullptr if the file is missing or has another digest.
ProgramPtr open_program(const std::string &path, const std::string &digest);

// The read-only files of a configMap, secret or downwardAPI volume. One that holds the reference to `program`
// reads as its code.
class GivenVolume final : public wasm::Volume {
  public:
    wasm::FileKind look(std::string_view path) override { return files.look(path); }
    std::unique_ptr<wasm::File> open(std::string_view path) override;
    int32_t create(std::string_view path) override { return files.create(path); }
    int32_t remove(std::string_view path) override { return files.remove(path); }
    int32_t list(std::string_view path, std::vector<std::string> &names) override {
        return files.list(path, names);
    }

    wasm::MemoryVolume files;
    ProgramPtr program;
};

} // namespace kube32::kubelet
