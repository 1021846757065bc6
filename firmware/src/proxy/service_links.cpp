// Builds the variables of Services from their ports.
#include "kube32/proxy/service_links.hpp"

#include <algorithm>
#include <cstring>

namespace kube32::proxy {

namespace {

// The digits 0 to 3 stand for the Service, its address, the port and the port's name.
struct LinkForm {
    const char *name;
    const char *value;
};

constexpr LinkForm link_forms[] = {
    {"0_SERVICE_HOST", "1"},    {"0_SERVICE_PORT", "2"},       {"0_PORT", "tcp://1:2"},
    {"0_SERVICE_PORT_3", "2"},  {"0_PORT_2_TCP", "tcp://1:2"}, {"0_PORT_2_TCP_PROTO", "tcp"},
    {"0_PORT_2_TCP_PORT", "2"}, {"0_PORT_2_TCP_ADDR", "1"},
};
// The forms before this one describe a Service's first port.
constexpr uint32_t named_port_form = 3;

void append_in_capitals(std::string &into, std::string_view name) {
    for (const char c : name) {
        into += c == '-' ? '_' : c >= 'a' && c <= 'z' ? char(c - 'a' + 'A') : c;
    }
    into += '\0';
}

} // namespace

void ServiceLinks::add(std::string_view service, std::string_view address, std::string_view port,
                       std::string_view port_name) {
    const auto offset = uint32_t(ports_.size());
    append_in_capitals(ports_, service);
    ports_.append(address).push_back('\0');
    ports_.append(port).push_back('\0');
    append_in_capitals(ports_, port_name);
    for (uint32_t form = 0; form < std::size(link_forms); form++) {
        if (form == named_port_form && port_name.empty()) {
            continue;
        }
        const Variable variable{offset & 0x1FFFFFFF, form & 7};
        const std::string wanted = fill(link_forms[form].name, offset);
        const size_t index = count_before(wanted);
        if (!has_at(index, wanted)) {
            variables_.insert(variables_.begin() + ptrdiff_t(index), variable);
        } else if (form >= named_port_form) {
            variables_[index] = variable;
        }
    }
}

void ServiceLinks::erase(std::string_view wanted) {
    if (const size_t index = count_before(wanted); has_at(index, wanted)) {
        variables_.erase(variables_.begin() + ptrdiff_t(index));
    }
}

std::string ServiceLinks::name(size_t index) const {
    return fill(link_forms[variables_[index].form].name, variables_[index].port);
}

std::string ServiceLinks::value(size_t index) const {
    return fill(link_forms[variables_[index].form].value, variables_[index].port);
}

size_t ServiceLinks::count_before(std::string_view wanted) const {
    const auto is_before = [&](Variable one) { return fill(link_forms[one.form].name, one.port) < wanted; };
    return size_t(std::ranges::partition_point(variables_, is_before) - variables_.begin());
}

std::optional<std::string> ServiceLinks::find(std::string_view wanted) const {
    const size_t index = count_before(wanted);
    return has_at(index, wanted) ? std::optional(value(index)) : std::nullopt;
}

bool ServiceLinks::has_at(size_t index, std::string_view wanted) const {
    return index < size() && name(index) == wanted;
}

std::string ServiceLinks::fill(std::string_view pattern, uint32_t port) const {
    std::string text;
    for (const char c : pattern) {
        if (c < '0' || c > '3') {
            text += c;
            continue;
        }
        const char *field = ports_.c_str() + port;
        for (char skipped = '0'; skipped < c; skipped++) {
            field += std::strlen(field) + 1;
        }
        text += field;
    }
    return text;
}

} // namespace kube32::proxy
