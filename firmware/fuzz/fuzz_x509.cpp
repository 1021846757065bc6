// Any bytes as a certificate request, a certificate or PEM. What is accepted can be put into a certificate.
#include "kube32/api/identity/x509.hpp"

#include <cstdlib>

extern "C" int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    using namespace kube32;
    namespace x509 = api::x509;
    const std::string_view input(reinterpret_cast<const char *>(data), std::min<size_t>(size, 32768));
    const api::Subject subject{"system:node:a", make_json("['system:nodes']"),
                               make_json("['127.0.0.1','::1','a.node.kube32']")};
    x509::from_pem(input, "CERTIFICATE REQUEST");
    x509::public_key_of(input);
    x509::Request request;
    if (!x509::read_request(input, subject, request)) {
        const std::string pem = x509::certificate_pem(
            x509::to_be_signed("1", &subject, request.public_key, request.public_key), request.signature);
        if (x509::public_key_of(x509::from_pem(pem, "CERTIFICATE")) != request.public_key) {
            std::abort();
        }
    }
    return 0;
}
