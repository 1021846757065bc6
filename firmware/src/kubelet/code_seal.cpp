#include "code_seal.hpp"

#include "kube32/formats/strings.hpp"
#include "kube32/net/hmac.hpp"

namespace kube32::kubelet {

namespace {

constexpr size_t seal_number_bytes = sizeof(uint32_t);
constexpr size_t seal_tag_bytes = sizeof(Digest);

} // namespace

CodeSeal::CodeSeal(std::string_view key, std::string_view firmware, std::string_view module)
    : key_(key), subject_(std::string(firmware) + "\n" + std::string(module) + "\n") {}

size_t CodeSeal::bytes_for(size_t functions) {
    return (functions + 1) * seal_number_bytes + seal_tag_bytes;
}

std::optional<Digest> CodeSeal::tag_of(Sha256 &content) const {
    const std::optional<Digest> digest = content.finish();
    if (!digest) {
        return std::nullopt;
    }
    return net::hmac_sha256_digest(key_, subject_ + hex(*digest));
}

std::optional<CodeSeal::Opened> CodeSeal::open(Bytes file) const {
    if (key_.empty() || file.size() < bytes_for(0)) {
        return std::nullopt;
    }
    const Bytes content = file.first(file.size() - seal_tag_bytes);
    Sha256 hash;
    hash.update(content);
    const std::optional<Digest> tag = tag_of(hash);
    if (!tag || !net::same_secret(as_text(*tag), as_text(file.last(seal_tag_bytes)))) {
        return std::nullopt;
    }
    const size_t functions = load_le<uint32_t>(content.last(seal_number_bytes).data());
    const size_t code_bytes = file.size() - bytes_for(functions);
    return Opened{file.first(code_bytes), file.subspan(code_bytes, functions * seal_number_bytes)};
}

bool CodeSeal::Opened::place_functions(wasm::Module &module) const {
    if (!module.functions.resize(offsets.size() / seal_number_bytes)) {
        return false;
    }
    const uint8_t *next = offsets.data();
    for (const wasm::Unit *&function : module.functions) {
        function = reinterpret_cast<const wasm::Unit *>(code.data() + load_le<uint32_t>(next));
        next += seal_number_bytes;
    }
    module.code_units = code.size() / sizeof(wasm::Unit);
    return true;
}

} // namespace kube32::kubelet
