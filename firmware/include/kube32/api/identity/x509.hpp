// Writes certificates (RFC 5280) and reads certificate requests (RFC 2986), without any arithmetic.
//
// mbedTLS 2.28 writes a NULL into the signed algorithm identifier, which RFC 5758 forbids and other
// libraries refuse, and it does not read the extensions of a request.
#pragma once

#include "kube32/api/identity/pki.hpp"

namespace kube32::api::x509 {

// The content of the first block with this label; empty if there is none.
std::string from_pem(std::string_view pem, std::string_view label);
// The 4 or 16 bytes of an IP address; empty for any other text.
std::string address_bytes(std::string_view text);

// The part of a certificate that is signed. Without a subject it is the authority's own.
std::string to_be_signed(std::string_view serial, const Subject *subject, std::string_view public_key,
                         std::string_view authority_key_identifier);
std::string certificate_pem(std::string_view signed_part, std::string_view signature);
// The SubjectPublicKeyInfo; empty if the certificate is malformed.
std::string_view public_key_of(std::string_view certificate);
// The subject key identifier of a CA that a board or the simulator has made; they derive it differently.
std::string_view key_identifier_of(std::string_view certificate);

// Views into the DER of a request.
struct Request {
    std::string_view signed_part;
    std::string_view public_key;
    std::string_view signature;
    uint8_t hash = 0; // 0, 1, 2: SHA-256, SHA-384, SHA-512
};
// Error of kind refused if it is malformed, or asks for other names than `subject` has.
Error read_request(std::string_view der, const Subject &subject, Request &into);

} // namespace kube32::api::x509
