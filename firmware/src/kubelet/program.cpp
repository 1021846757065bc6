// References to stored programs, and their files. model/programs.py describes the format.
#include "program.hpp"

#include "kube32/formats/sha256.hpp"
#include "kube32/formats/strings.hpp"
#include "kube32/generated/abi.hpp"
#include "kube32/generated/names.hpp"

namespace kube32::kubelet {

namespace {

class ProgramFile final : public wasm::File {
  public:
    explicit ProgramFile(ProgramPtr program) : program_(std::move(program)) {}
    uint32_t size() override { return uint32_t(program_->code.size()); }
    int32_t read(uint32_t at, MutableBytes into) override {
        return at >= size()
                   ? 0
                   : int32_t(program_->code.copy(reinterpret_cast<char *>(into.data()), into.size(), at));
    }
    int32_t write(uint32_t, Bytes) override { return abi::K32_ERR_PERM; }
    int32_t truncate() override { return abi::K32_ERR_PERM; }

  private:
    const ProgramPtr program_;
};

} // namespace

std::string program_digest(std::string_view reference) {
    const bool is_valid = consume(reference, names::program_reference_prefix) &&
                          reference.size() == 2 * sizeof(Digest) &&
                          reference.find_first_not_of("0123456789abcdef") == reference.npos;
    return std::string(is_valid ? reference : "");
}

std::string program_digest(const client::Object &pod) {
    return program_digest(pod.annotation(names::ann_python_code));
}

ProgramPtr open_program(const std::string &path, const std::string &digest) {
    auto program = std::make_shared<Program>();
    program->digest = digest;
    program->file = platform::KeptFile(path);
    const std::string_view content = as_text(program->file.content());
    program->code = content.substr(content.rfind('\0') + 1);
    Sha256 hash;
    hash.update(as_bytes(content));
    return hex(hash.finish().value_or(Digest{})) == digest ? program : nullptr;
}

std::unique_ptr<wasm::File> GivenVolume::open(std::string_view path) {
    const std::string *content = program != nullptr ? files.content(path) : nullptr;
    if (content != nullptr && content->starts_with(names::program_reference_prefix) &&
        content->ends_with(program->digest)) {
        return std::make_unique<ProgramFile>(program);
    }
    return files.open(path);
}

} // namespace kube32::kubelet
