#include "tls_report.hpp"

#include <algorithm>
#include <initializer_list>

namespace kube32::kubelet {

namespace {

int32_t store_parts(std::initializer_list<Bytes> parts, MutableBytes into) {
    size_t length = 0;
    for (const Bytes part : parts) {
        const size_t count = std::min(part.size(), into.size());
        std::copy_n(part.data(), count, into.data());
        into = into.subspan(count);
        length += part.size();
    }
    return int32_t(length);
}

} // namespace

int32_t report_suite(uint32_t index, MutableBytes into) {
    const net::CipherSuite suite = net::cipher_suite_at(index);
    const std::array number{uint8_t(suite.number >> 8), uint8_t(suite.number)};
    return suite.number == 0 ? 0 : store_parts({number, as_bytes(suite.name)}, into);
}

int32_t report_cipher(const net::TlsDetails &details, MutableBytes into) {
    return store_parts({as_bytes(details.cipher), as_bytes(" "), as_bytes(details.version)}, into);
}

int32_t report_failure(const net::TlsDetails &details, MutableBytes into) {
    std::array<uint8_t, 2 * sizeof(uint32_t)> words{};
    store_le<uint32_t>(words.data(), uint32_t(details.error));
    store_le<uint32_t>(words.data() + sizeof(uint32_t), details.verify_flags);
    return details.error == 0 ? 0 : store_parts({words}, into);
}

int32_t report_certificate(const net::TlsDetails &details, uint32_t depth, MutableBytes into) {
    return store_parts({details.certificate(depth)}, into);
}

} // namespace kube32::kubelet
