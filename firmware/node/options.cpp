// The address of a control plane, and the token that joins it.
#include "options.hpp"

#include "kube32/generated/names.hpp"

#include <mbedtls/base64.h>

#include <algorithm>
#include <charconv>

namespace kube32::node {

namespace {

constexpr uint16_t api_port = 6443;

Error wrong(std::string_view what, std::string_view rule) {
    std::string text(what);
    text += ": ";
    text += rule;
    return Error(ErrorKind::argument, std::move(text));
}

} // namespace

Error read_server(std::string_view url, Options &into) {
    std::string_view rest(url);
    into.is_plain = false;
    for (const std::string_view scheme : {"https://", "http://"}) {
        if (rest.substr(0, scheme.size()) == scheme) {
            rest.remove_prefix(scheme.size());
            into.is_plain = scheme == "http://";
            break;
        }
    }
    rest = rest.substr(0, rest.find('/'));
    const size_t colon = std::min(rest.rfind(':'), rest.size());
    into.server = url;
    into.place.host = rest.substr(0, colon);
    into.place.port = api_port;
    if (colon < rest.size()) {
        const std::string_view port = rest.substr(colon + 1);
        const auto read = std::from_chars(port.data(), port.data() + port.size(), into.place.port);
        if (read.ec != std::errc() || read.ptr != port.data() + port.size()) {
            into.place.port = 0;
        }
    }
    into.place.server_name = names::api_server_name;
    return !into.place.host.empty() && into.place.port != 0
               ? Error()
               : wrong(url, "is not the address of a control plane, such as https://192.168.1.5:6443");
}

Error read_token(std::string_view token, Options &into) {
    const size_t dot = token.find('.');
    if (!into.is_plain && dot == token.npos) {
        return Error(ErrorKind::argument,
                     "invalid token: use the one that kube32-sim invite or kube32-cli node invite prints");
    }
    into.fingerprint = into.is_plain ? "" : token.substr(0, dot);
    into.secret = into.is_plain ? token.substr(0, dot) : token.substr(dot + 1);
    into.update_key = into.is_plain && dot != token.npos ? token.substr(dot + 1) : "";
    return {};
}

std::string from_base64(std::string_view text) {
    std::string found(text.size(), '\0');
    size_t size = 0;
    const int code =
        mbedtls_base64_decode(reinterpret_cast<unsigned char *>(found.data()), found.size(), &size,
                              reinterpret_cast<const unsigned char *>(text.data()), text.size());
    found.resize(code == 0 ? size : 0);
    return found;
}

} // namespace kube32::node
