// DER, as far as P-256 certificates need it.
#include "kube32/api/identity/x509.hpp"

#include "kube32/formats/base64.hpp"
#include "kube32/formats/strings.hpp"
#include "kube32/formats/utf8.hpp"
#include "kube32/generated/limits.hpp"
#include "kube32/generated/messages_identity.hpp"
#include "kube32/generated/names.hpp"

#include <arpa/inet.h>
#include <sys/socket.h>

namespace kube32::api::x509 {

namespace {

using namespace std::string_view_literals;

enum Tag : uint8_t {
    boolean = 0x01,
    integer = 0x02,
    bit_string = 0x03,
    octet_string = 0x04,
    oid = 0x06,
    utf8_string = 0x0C,
    sequence = 0x30,
    set = 0x31,
    key_identifier = 0x80,
    dns_name = 0x82,
    ip_address = 0x87,
    explicit_0 = 0xA0,
    explicit_3 = 0xA3,
};

constexpr auto common_name = "\x55\x04\x03"sv;
constexpr auto organization = "\x55\x04\x0A"sv;
constexpr auto subject_key_id = "\x55\x1D\x0E"sv;
constexpr auto key_usage = "\x55\x1D\x0F"sv;
constexpr auto alternative_names = "\x55\x1D\x11"sv;
constexpr auto basic_constraints = "\x55\x1D\x13"sv;
constexpr auto authority_key_id = "\x55\x1D\x23"sv;
constexpr auto extended_key_usage = "\x55\x1D\x25"sv;
constexpr auto extension_request = "\x2A\x86\x48\x86\xF7\x0D\x01\x09\x0E"sv;
constexpr auto ecdsa_with_sha2 = "\x2A\x86\x48\xCE\x3D\x04\x03"sv; // and 2, 3 or 4

// Whole elements.
constexpr auto version_3 = "\xA0\x03\x02\x01\x02"sv;
constexpr auto ecdsa_with_sha256 = "\x30\x0A\x06\x08\x2A\x86\x48\xCE\x3D\x04\x03\x02"sv;
constexpr auto p256_key =
    "\x30\x13\x06\x07\x2A\x86\x48\xCE\x3D\x02\x01\x06\x08\x2A\x86\x48\xCE\x3D\x03\x01\x07"sv;
constexpr auto critical = "\x01\x01\xFF"sv;
constexpr auto ca_without_intermediates = "\x30\x06\x01\x01\xFF\x02\x01\x00"sv;
constexpr auto not_a_ca = "\x30\x00"sv;
constexpr auto signs_certificates = "\x03\x02\x01\x86"sv;
constexpr auto signs_data = "\x03\x02\x07\x80"sv;
constexpr auto server_auth = "\x30\x0A\x06\x08\x2B\x06\x01\x05\x05\x07\x03\x01"sv;
constexpr auto client_auth = "\x30\x0A\x06\x08\x2B\x06\x01\x05\x05\x07\x03\x02"sv;
constexpr auto validity = "\x30\x20\x17\x0D"
                          "700101000000Z"
                          "\x18\x0F"
                          "99991231235959Z"sv;
static_assert(limits::certificate_not_before_s == 0 && limits::certificate_not_after_s == 253402300799);

std::string element(Tag tag, std::string_view content) {
    std::string out(1, char(tag));
    if (content.size() > 0xFF) {
        out += '\x82';
        out += char(content.size() >> 8);
    } else if (content.size() > 0x7F) {
        out += '\x81';
    }
    out += char(content.size());
    out += content;
    return out;
}

std::string name_part(std::string_view type, std::string_view value) {
    return element(set, element(sequence, cat(element(oid, type), element(utf8_string, value))));
}

void add_extension(std::string &to, std::string_view type, std::string_view value,
                   std::string_view flag = "") {
    to += element(sequence, cat(element(oid, type), flag, element(octet_string, value)));
}

std::string general_name(std::string_view host) {
    const std::string address = address_bytes(host);
    return address.empty() ? element(dns_name, host) : element(ip_address, address);
}

// Any value that is unique to the key will do.
std::string_view identifier_of(std::string_view public_key) {
    return public_key.substr(public_key.size() - 20);
}

// Takes elements off the front of DER. After an error it is empty, and has set `is_malformed`.
struct Cursor {
    std::string_view rest;
    bool &is_malformed;
    std::string_view whole{}; // of the element whose content this is

    Cursor any() {
        const auto byte = [this](size_t at) { return at < rest.size() ? size_t(uint8_t(rest[at])) : 0; };
        const size_t header = byte(1) == 0x82 ? 4 : byte(1) == 0x81 ? 3 : 2;
        const size_t size = header == 4 ? byte(2) << 8 | byte(3) : byte(header - 1);
        if ((header == 2 && size > 0x7F) || header + size > rest.size()) {
            is_malformed = true;
            rest = {};
            return {{}, is_malformed};
        }
        const Cursor inner{rest.substr(header, size), is_malformed, rest.substr(0, header + size)};
        rest.remove_prefix(header + size);
        return inner;
    }
    bool has(Tag tag) const { return rest.starts_with(char(tag)); }
    Cursor take(Tag tag) {
        is_malformed = is_malformed || !has(tag);
        return any();
    }
};

Error check_subject(Cursor name, const Subject &subject) {
    size_t users = 0;
    bool has_others = false;
    Value missing = subject.groups;
    while (!name.rest.empty()) {
        for (Cursor parts = name.take(set); !parts.rest.empty();) {
            Cursor part = parts.take(sequence);
            const std::string_view type = part.take(oid).rest;
            const std::string_view value = part.any().rest;
            if (type == common_name && value == subject.user) {
                users++;
            } else if (type == organization && missing.contains(value)) {
                missing.remove(value);
            } else {
                has_others = true;
            }
        }
    }
    if (users == 1 && !has_others && !missing) {
        return {};
    }
    std::string wanted;
    for (const Value &group : subject.groups) {
        wanted += cat("O=", group, ", ");
    }
    return Error::of(ErrorKind::refused, text::identity::request_subject, cat(wanted, "CN=", subject.user));
}

Error check_host(const Cursor &name, const Subject &subject) {
    if (!subject.hosts) {
        return Error::of(ErrorKind::refused, text::identity::request_client_names);
    }
    for (const Value *allowed : {&subject.hosts, &subject.stated_addresses}) {
        for (const Value &host : *allowed) {
            if (general_name(host.str()) == name.whole) {
                return {};
            }
        }
    }
    char address[46] = "?";
    const bool is_address = name.whole.starts_with(char(ip_address));
    if (is_address && (name.rest.size() == 4 || name.rest.size() == 16)) {
        alignas(4) char bytes[16];
        name.rest.copy(bytes, sizeof bytes);
        inet_ntop(name.rest.size() == 4 ? AF_INET : AF_INET6, bytes, address, sizeof address);
    }
    return Error::of(ErrorKind::refused, text::identity::request_foreign_name,
                     !is_address && is_utf8(name.rest) ? name.rest : address);
}

// The content of what follows the identifier `type` in a list of attributes or extensions.
Cursor value_for(std::string_view type, Cursor list) {
    while (!list.rest.empty()) {
        Cursor entry = list.take(sequence);
        if (entry.take(oid).rest == type) {
            if (entry.has(boolean)) {
                entry.any();
            }
            return entry.any().take(sequence);
        }
    }
    return list;
}

} // namespace

std::string from_pem(std::string_view pem, std::string_view label) {
    const std::string begin = cat("-----BEGIN ", label, "-----");
    const size_t from = pem.find(begin);
    const size_t to =
        from == pem.npos ? from : pem.find(cat("-----END ", label, "-----"), from + begin.size());
    if (to == pem.npos) {
        return {};
    }
    std::string digits;
    for (std::string_view lines = pem.substr(0, to).substr(from + begin.size()); !lines.empty();) {
        digits += stripped(consume_until(lines, '\n'));
    }
    return base64::decode(digits).value_or("");
}

std::string address_bytes(std::string_view text) {
    alignas(4) char bytes[16];
    const bool is_v6 = contains(text, ":");
    const bool is_valid = text.find('\0') == text.npos &&
                          inet_pton(is_v6 ? AF_INET6 : AF_INET, std::string(text).c_str(), bytes) == 1;
    return is_valid ? std::string(bytes, is_v6 ? 16 : 4) : std::string();
}

std::string to_be_signed(std::string_view serial, const Subject *subject, std::string_view public_key,
                         std::string_view authority_key_identifier) {
    std::string name;
    std::string extensions;
    add_extension(extensions, basic_constraints, subject == nullptr ? ca_without_intermediates : not_a_ca,
                  critical);
    add_extension(extensions, key_usage, subject == nullptr ? signs_certificates : signs_data, critical);
    add_extension(extensions, subject_key_id, element(octet_string, identifier_of(public_key)));
    if (subject != nullptr) {
        for (const Value &group : subject->groups) {
            name += name_part(organization, group.str());
        }
        add_extension(extensions, authority_key_id,
                      element(sequence, element(key_identifier, authority_key_identifier)));
        add_extension(extensions, extended_key_usage, subject->hosts ? server_auth : client_auth);
        std::string hosts;
        for (const Value &host : subject->hosts) {
            hosts += general_name(host.str());
        }
        if (!hosts.empty()) {
            add_extension(extensions, alternative_names, element(sequence, hosts));
        }
    }
    name +=
        name_part(common_name, subject == nullptr ? names::authority_name : std::string_view(subject->user));
    return element(sequence, cat(version_3, element(integer, serial), ecdsa_with_sha256,
                                 element(sequence, name_part(common_name, names::authority_name)), validity,
                                 element(sequence, name), public_key,
                                 element(explicit_3, element(sequence, extensions))));
}

std::string_view key_identifier_of(std::string_view certificate) {
    constexpr auto extension = "\x06\x03\x55\x1D\x0E\x04\x16\x04\x14"sv; // up to its 20 bytes
    const size_t at = certificate.find(extension);
    return at == certificate.npos ? std::string_view() : certificate.substr(at + extension.size(), 20);
}

std::string certificate_pem(std::string_view signed_part, std::string_view signature) {
    const std::string digits = base64::encode(
        element(sequence, cat(signed_part, ecdsa_with_sha256, element(bit_string, cat("\0"sv, signature)))));
    std::string pem = "-----BEGIN CERTIFICATE-----\n";
    for (size_t at = 0; at < digits.size(); at += 64) {
        pem.append(digits, at, 64) += '\n';
    }
    return pem + "-----END CERTIFICATE-----\n";
}

std::string_view public_key_of(std::string_view certificate) {
    bool is_malformed = false;
    Cursor fields = Cursor{certificate, is_malformed}.take(sequence).take(sequence);
    for (int skipped = 0; skipped < 6; skipped++) { // version, serial, algorithm, issuer, validity, subject
        fields.any();
    }
    const Cursor key = fields.take(sequence);
    return is_malformed || !key.rest.starts_with(p256_key) ? std::string_view() : key.whole;
}

Error read_request(std::string_view der, const Subject &subject, Request &into) {
    bool is_malformed = false;
    Cursor request = Cursor{der, is_malformed}.take(sequence);
    Cursor fields = request.take(sequence);
    std::string_view algorithm = request.take(sequence).take(oid).rest;
    into.signature = request.take(bit_string).rest;
    into.signed_part = fields.whole;
    fields.take(integer);
    Error error = check_subject(fields.take(sequence), subject);
    const Cursor key = fields.take(sequence);
    into.public_key = key.whole;
    Cursor hosts = value_for(alternative_names, value_for(extension_request, fields.take(explicit_0)));
    while (!error && !hosts.rest.empty()) {
        error = check_host(hosts.any(), subject);
    }
    if (is_malformed || !consume(into.signature, "\0"sv)) {
        return Error::of(ErrorKind::refused, text::identity::request_malformed);
    }
    if (!key.rest.starts_with(p256_key)) {
        return Error::of(ErrorKind::refused, text::identity::request_key);
    }
    if (!consume(algorithm, ecdsa_with_sha2) || algorithm.size() != 1 || algorithm[0] < 2 ||
        algorithm[0] > 4) {
        return Error::of(ErrorKind::refused, text::identity::request_signature);
    }
    into.hash = uint8_t(algorithm[0] - 2);
    return error;
}

} // namespace kube32::api::x509
