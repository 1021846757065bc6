// Must equal model/template_hash.py: another hash for a stored template would replace its pods.
#include "kube32/api/template_hash.hpp"

#include "kube32/formats/sha256.hpp"

namespace kube32::api {

std::string template_hash(const Value &pod_template) {
    Value canonical = pod_template;
    Value &metadata = canonical.set_default("metadata", Value::object());
    Value labels = metadata["labels"];
    labels.erase(template_hash_label);
    metadata.set_or_erase("labels", labels);
    Sha256 sha;
    sha.update(as_bytes(canonical.dump_sorted()));
    Digest number = sha.finish().value_or(Digest{});
    std::string hash(10, ' ');
    for (char &digit : hash) {
        size_t rest = 0;
        for (uint8_t &byte : number) {
            rest = rest << 8 | byte;
            byte = uint8_t(rest / generated_name_alphabet.size());
            rest %= generated_name_alphabet.size();
        }
        digit = generated_name_alphabet[rest];
    }
    return hash;
}

} // namespace kube32::api
