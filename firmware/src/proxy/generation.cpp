#include "kube32/proxy/generation.hpp"

#include "kube32/formats/strings.hpp"
#include "kube32/generated/limits.hpp"
#include "kube32/generated/names.hpp"

#include <algorithm>
#include <utility>

namespace kube32::proxy {

namespace {

uint64_t generation_in(std::string_view header) {
    return uint64_t(std::max<int64_t>(parse_integer(header).value_or(0), 0));
}

} // namespace

bool admits(uint64_t &least, std::optional<std::string_view> header) {
    if (!header) { // a request that no proxy orders
        return true;
    }
    const uint64_t generation = generation_in(*header);
    least = generation == 0 ? least + limits::proxy_generation_step : std::max(least, generation);
    return generation == least;
}

Attempt::Attempt(uint64_t *generation, std::vector<net::Header> &headers) : generation_(generation) {
    if (generation != nullptr) {
        sent_ = *generation;
        text_ = decimal(int64_t(sent_));
        headers.push_back({names::header_generation, text_});
    }
}

Attempt::~Attempt() {
    if (generation_ != nullptr && sent_ != 0) {
        *generation_ = std::max(*generation_, sent_ + 1);
    }
}

bool Attempt::is_superseded(const net::Headers &response) {
    uint64_t *generation = std::exchange(generation_, nullptr);
    const uint64_t least = generation_in(response.find(names::header_generation).value_or(""));
    if (generation == nullptr || least <= sent_) {
        return false;
    }
    *generation = std::max(*generation, least);
    return true;
}

} // namespace kube32::proxy
