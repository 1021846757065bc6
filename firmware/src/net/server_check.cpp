#include "server_check.hpp"

#include "kube32/base/words.hpp"
#include "kube32/formats/strings.hpp"
#include "kube32/formats/times.hpp"
#include "kube32/generated/messages_tls.hpp"
#include "kube32/generated/public_roots.hpp"
#include "kube32/net/tls_support.hpp"

#include <mbedtls/asn1.h>
#include <mbedtls/ecp.h>
#include <mbedtls/oid.h>

#include <arpa/inet.h>
#include <sys/socket.h>

#include <utility>

namespace kube32::net {

namespace {

constexpr std::string_view pem_begin = "-----BEGIN CERTIFICATE-----";
constexpr uint32_t date_flags = MBEDTLS_X509_BADCERT_EXPIRED | MBEDTLS_X509_BADCERT_FUTURE;
constexpr uint32_t algorithm_flags =
    MBEDTLS_X509_BADCERT_BAD_MD | MBEDTLS_X509_BADCERT_BAD_PK | MBEDTLS_X509_BADCERT_BAD_KEY;
constexpr uint32_t unenforced_flag = MBEDTLS_X509_BADCERT_OTHER;

std::string_view text_in(const mbedtls_x509_buf &buffer) {
    return as_text({buffer.p, buffer.len});
}

// Removes the DER sequence at the start of `rest`, or everything if it is damaged.
std::string_view take_sequence(std::string_view &rest) {
    const Bytes bytes = as_bytes(rest);
    auto *content = const_cast<unsigned char *>(bytes.data());
    size_t length = 0;
    const int code = mbedtls_asn1_get_tag(&content, bytes.data() + bytes.size(), &length,
                                          MBEDTLS_ASN1_CONSTRUCTED | MBEDTLS_ASN1_SEQUENCE);
    const size_t size = code == 0 ? size_t(content - bytes.data()) + length : rest.size();
    const std::string_view sequence = rest.substr(0, size);
    rest.remove_prefix(size);
    return sequence;
}

// Removes the first certificate of a PEM text or of joined DER. It is empty if there is none.
std::string_view take_certificate(std::string_view &rest) {
    const size_t start = rest.find(pem_begin);
    if (start == std::string_view::npos) {
        return rest.starts_with('\x30') ? take_sequence(rest) : std::string_view();
    }
    rest.remove_prefix(start);
    const std::string_view block = rest.substr(0, rest.find(pem_begin, 1));
    rest.remove_prefix(block.size());
    return block;
}

void wrap_in_sequence(std::string &content) {
    const char header[] = {'\x30', '\x82', char(content.size() >> 8), char(content.size())};
    content.insert(0, header, sizeof header);
}

// mbedTLS takes roots only as certificates, but reads neither their issuers nor their signatures.
std::string root_certificate(std::string_view validity_subject_and_key) {
    constexpr auto serial = "\x02\x01\x01"sv;
    constexpr auto algorithm = "\x30\x0a\x06\x08" MBEDTLS_OID_ECDSA_SHA256 ""sv;
    constexpr auto empty_issuer = "\x30\x0b\x31\x09\x30\x07\x06\x03" MBEDTLS_OID_AT_CN "\x0c\x00"sv;
    constexpr auto empty_signature = "\x03\x01\x00"sv;
    std::string der(serial);
    der.append(algorithm).append(empty_issuer).append(validity_subject_and_key);
    wrap_in_sequence(der);
    der.append(algorithm).append(empty_signature);
    wrap_in_sequence(der);
    return der;
}

// A chip parses no other keys. A computer's mbedTLS does, and must give the same verdict.
bool has_board_key(const mbedtls_x509_crt &certificate) {
    constexpr size_t algorithm_bytes = 24;
    const std::string_view algorithm = text_in(certificate.pk_raw).substr(0, algorithm_bytes);
    return mbedtls_pk_get_type(&certificate.pk) == MBEDTLS_PK_RSA ||
           contains(algorithm, MBEDTLS_OID_EC_GRP_SECP256R1) ||
           contains(algorithm, MBEDTLS_OID_EC_GRP_SECP384R1 ""sv);
}

// The flag for a handshake that has failed because a certificate of the server could not be parsed, or 0.
uint32_t parsing_fault(int code) {
    const int high = -(-code & ~0x7F);
    if (high == MBEDTLS_ERR_PK_UNKNOWN_NAMED_CURVE || high == MBEDTLS_ERR_PK_UNKNOWN_PK_ALG) {
        return MBEDTLS_X509_BADCERT_BAD_KEY;
    }
    const bool is_extension =
        high == MBEDTLS_ERR_X509_INVALID_EXTENSIONS || high == MBEDTLS_ERR_X509_FEATURE_UNAVAILABLE;
    return is_extension ? unenforced_flag : 0;
}

// mbedTLS skips name constraints that are not critical, so it would trust their CA for every name.
bool has_name_constraints(const mbedtls_x509_crt &certificate) {
    return contains(text_in(certificate.v3_ext), "\x06\x03" MBEDTLS_OID_NAME_CONSTRAINTS);
}

// mbedTLS checks only the server's own extended key usage, and unlike OpenSSL it accepts "any" there.
bool may_serve_tls(const mbedtls_x509_crt &certificate) {
    for (const auto *usage = &certificate.ext_key_usage; usage != nullptr; usage = usage->next) {
        if (text_in(usage->buf) == MBEDTLS_OID_SERVER_AUTH) {
            return true;
        }
    }
    return certificate.ext_key_usage.buf.p == nullptr;
}

int64_t unix_time_of(const mbedtls_x509_time &time) {
    const int64_t days = unix_days(time.year, time.mon, time.day).value_or(0);
    return ((days * 24 + time.hour) * 60 + time.min) * 60 + time.sec;
}

// A chip's mbedTLS checks no dates, and a computer's checks them even if its clock is not set.
uint32_t date_faults(const mbedtls_x509_crt &certificate) {
    const auto now_s = int64_t(platform::unix_us() / 1'000'000);
    if (now_s == 0) {
        return 0;
    }
    if (now_s > unix_time_of(certificate.valid_to)) {
        return MBEDTLS_X509_BADCERT_EXPIRED;
    }
    return now_s < unix_time_of(certificate.valid_from) ? MBEDTLS_X509_BADCERT_FUTURE : 0;
}

#if MBEDTLS_VERSION_MAJOR < 3
// mbedTLS 3 matches addresses by itself.
bool lists_address(const mbedtls_x509_crt &certificate, const std::string &name) {
    constexpr int address_tag = MBEDTLS_ASN1_CONTEXT_SPECIFIC | MBEDTLS_X509_SAN_IP_ADDRESS;
    char address[4];
    if (inet_pton(AF_INET, name.c_str(), address) != 1) {
        return false;
    }
    for (const auto *entry = &certificate.subject_alt_names; entry != nullptr; entry = entry->next) {
        if (entry->buf.tag == address_tag &&
            text_in(entry->buf) == std::string_view(address, sizeof address)) {
            return true;
        }
    }
    return false;
}

void offer_board_curves(mbedtls_ssl_config &config) {
    static constexpr mbedtls_ecp_group_id curves[] = {MBEDTLS_ECP_DP_CURVE25519, MBEDTLS_ECP_DP_SECP256R1,
                                                      MBEDTLS_ECP_DP_SECP384R1, MBEDTLS_ECP_DP_NONE};
    mbedtls_ssl_conf_curves(&config, curves);
}
#endif

} // namespace

ServerCheck::ServerCheck() {
    mbedtls_x509_crt_init(&given_);
    mbedtls_x509_crt_init(&public_);
}

ServerCheck::~ServerCheck() {
    mbedtls_x509_crt_free(&given_);
    mbedtls_x509_crt_free(&public_);
}

Error ServerCheck::configure(mbedtls_ssl_config &config, const OutsideOptions &options) {
    verifies_ = options.verifies;
    uses_public_roots_ = options.verifies && options.uses_public_roots;
    keeps_certificates_ = options.keeps_certificates;
    remedy_ = options.remedy;
    // A chip takes the first root that has signed, so a renewed root must precede its expired version.
    const bool has_memory = add_roots(options.roots, true) == 0 && add_roots(options.roots, false) == 0 &&
                            (options.suites.empty() || details.restrict_suites(config, options.suites));
    if (!has_memory) {
        return Error(ErrorKind::memory, "the node has too little free memory for TLS");
    }
    if (!options.roots.empty() && given_.raw.p == nullptr && !uses_public_roots_) {
        return Error::of(ErrorKind::refused, text::tls::no_usable_root);
    }
    // mbedTLS builds no chain in the mode NONE.
    const int unverified_mode = keeps_certificates_ ? MBEDTLS_SSL_VERIFY_OPTIONAL : MBEDTLS_SSL_VERIFY_NONE;
    mbedtls_ssl_conf_authmode(&config, verifies_ ? MBEDTLS_SSL_VERIFY_REQUIRED : unverified_mode);
    mbedtls_ssl_conf_ca_chain(&config, &given_, nullptr);
    mbedtls_ssl_conf_verify(&config, on_first_pass, this);
#if MBEDTLS_VERSION_MAJOR < 3
    offer_board_curves(config);
#endif
    return {};
}

// Adds either the roots that are valid now, or the others. It fails only if the heap is short.
int ServerCheck::add_roots(std::string_view roots, bool are_current) {
    while (true) {
        const std::string encoded(take_certificate(roots));
        if (encoded.empty()) {
            return 0;
        }
        mbedtls_x509_crt root;
        mbedtls_x509_crt_init(&root);
        int code = mbedtls_x509_crt_parse(&root, pem_data(encoded), encoded.size() + 1);
        if (code != 0 || !has_board_key(root)) {
            has_skipped_roots_ = true;
        } else if ((date_faults(root) == 0) == are_current) {
            code = mbedtls_x509_crt_parse_der(&given_, root.raw.p, root.raw.len);
        }
        mbedtls_x509_crt_free(&root);
        if (is_out_of_memory(code)) {
            return code;
        }
    }
}

int ServerCheck::add_public_issuers(const mbedtls_x509_crt &certificate) {
    for (std::string_view rest = public_roots; !rest.empty();) {
        const char *start = rest.data();
        take_sequence(rest); // the validity
        const std::string_view subject = take_sequence(rest);
        take_sequence(rest); // the public key
        if (subject != text_in(certificate.issuer_raw)) {
            continue;
        }
        const std::string der = root_certificate({start, rest.data()});
        if (const int code = mbedtls_x509_crt_parse_der(&public_, pem_data(der), der.size()); code != 0) {
            return code;
        }
    }
    return 0;
}

// What both passes do for each certificate of the chain.
int ServerCheck::inspect(const mbedtls_x509_crt &certificate, int depth, uint32_t &flags) {
    flags = (flags & ~date_flags) | date_faults(certificate);
    flags |= has_name_constraints(certificate) ? unenforced_flag : 0;
    flags |= may_serve_tls(certificate) ? 0 : MBEDTLS_X509_BADCERT_EXT_KEY_USAGE;
#if MBEDTLS_VERSION_MAJOR < 3
    if (depth == 0 && lists_address(certificate, server_name)) {
        flags &= ~uint32_t(MBEDTLS_X509_BADCERT_CN_MISMATCH);
    }
#endif
    bool is_public_root = false; // of which the node has no whole certificate to report
    for (const mbedtls_x509_crt *root = &public_; root != nullptr; root = root->next) {
        is_public_root |= root == &certificate;
    }
    return keeps_certificates_ && !is_public_root ? details.keep(certificate, depth) : 0;
}

// mbedTLS calls it from the top of the chain down to the server's own certificate, which gets the verdict.
int ServerCheck::on_first_pass(void *self, mbedtls_x509_crt *certificate, int depth, uint32_t *flags) {
    ServerCheck &check = *static_cast<ServerCheck *>(self);
    int code = check.inspect(*certificate, depth, *flags);
    check.first_flags_ |= std::exchange(*flags, 0);
    if (code == 0 && check.first_flags_ != 0 && check.uses_public_roots_) {
        code = check.add_public_issuers(*certificate);
    }
    return code == 0 && depth == 0 ? check.conclude(*certificate, *flags) : code;
}

int ServerCheck::on_second_pass(void *self, mbedtls_x509_crt *certificate, int depth, uint32_t *flags) {
    return static_cast<ServerCheck *>(self)->inspect(*certificate, depth, *flags);
}

// `chain` is everything that the server has sent.
int ServerCheck::conclude(mbedtls_x509_crt &chain, uint32_t &flags) {
    flags = std::exchange(first_flags_, 0);
    if (flags != 0 && public_.raw.p != nullptr) {
        details.forget_certificates();
        uint32_t second_flags = 0;
        const int code = mbedtls_x509_crt_verify(&chain, &public_, nullptr, server_name.c_str(),
                                                 &second_flags, on_second_pass, this);
        mbedtls_x509_crt_free(&public_);
        mbedtls_x509_crt_init(&public_);
        if (code != 0 && code != MBEDTLS_ERR_X509_CERT_VERIFY_FAILED) {
            return code;
        }
        if ((second_flags & MBEDTLS_X509_BADCERT_NOT_TRUSTED) == 0) {
            flags = second_flags;
        }
    }
    for (const mbedtls_x509_crt *sent = &chain; sent != nullptr; sent = sent->next) {
        if (!has_board_key(*sent)) {
            flags = MBEDTLS_X509_BADCERT_BAD_KEY;
        }
    }
    return 0;
}

// mbedTLS reports some faults of a certificate, such as another purpose, as a malformed message.
void ServerCheck::note_outcome(const mbedtls_ssl_context &ssl, int code) {
    details.error = code;
    if (code == 0) {
        details.cipher = mbedtls_ssl_get_ciphersuite(&ssl);
        details.version = mbedtls_ssl_get_version(&ssl);
        return;
    }
    const uint32_t unparsed = parsing_fault(code);
    const uint32_t flags = unparsed != 0 ? unparsed : mbedtls_ssl_get_verify_result(&ssl);
    if (verifies_ && flags != 0 && flags != UINT32_MAX) {
        details.error = MBEDTLS_ERR_X509_CERT_VERIFY_FAILED;
        details.verify_flags = flags;
    }
}

Error ServerCheck::refusal() const {
    if (details.verify_flags == 0) {
        return {};
    }
    return Error::of(ErrorKind::io, text::tls::refused, cause())
        .with_cause(ErrorCause::untrusted_certificate);
}

std::string ServerCheck::cause() const {
    const uint32_t flags = details.verify_flags;
    if ((flags & MBEDTLS_X509_BADCERT_NOT_TRUSTED) != 0) {
        const std::string unknown = words(text::tls::unknown_root, remedy_);
        return has_skipped_roots_ ? words(text::tls::skipped_roots, unknown) : unknown;
    }
    if ((flags & algorithm_flags) != 0) {
        return filled(text::tls::unsupported);
    }
    if ((flags & date_flags) != 0) {
        return filled((flags & MBEDTLS_X509_BADCERT_EXPIRED) != 0 ? text::tls::expired
                                                                  : text::tls::premature);
    }
    if ((flags & unenforced_flag) != 0) {
        return filled(text::tls::unenforced);
    }
    const bool has_other_name = (flags & MBEDTLS_X509_BADCERT_CN_MISMATCH) != 0;
    return has_other_name ? words(text::tls::other_name, server_name) : filled(text::tls::invalid);
}

} // namespace kube32::net
