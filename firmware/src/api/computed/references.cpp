// Owner references and derived uids.
#include "kube32/api/computed/references.hpp"

#include "kube32/api/objects.hpp"
#include "kube32/formats/sha256.hpp"

#include <mbedtls/md.h>

namespace kube32::api {

Value controller_reference(const Value &owner) {
    return make_json("{apiVersion:$,kind:$,name:$,uid:$,controller:$,blockOwnerDeletion:$}",
                     owner["apiVersion"], owner["kind"], name_of(owner), uid_of(owner), true, true);
}

std::string derived_uid(Arg kind, Arg source) {
    constexpr std::string_view oid_namespace(
        "\x6b\xa7\xb8\x12\x9d\xad\x11\xd1\x80\xb4\x00\xc0\x4f\xd4\x30\xc8", 16);
    const std::string name = cat(oid_namespace, "kube32.io/", kind, "/", source);
    uint8_t digest[20] = {};
    (void)mbedtls_md(mbedtls_md_info_from_type(MBEDTLS_MD_SHA1), as_bytes(name).data(), name.size(), digest);
    digest[6] = uint8_t((digest[6] & 0x0F) | 0x50);
    digest[8] = uint8_t((digest[8] & 0x3F) | 0x80);
    std::string uid = hex(Bytes(digest, 16));
    for (size_t at = 8; at < 24; at += 5) {
        uid.insert(at, 1, '-');
    }
    return uid;
}

} // namespace kube32::api
