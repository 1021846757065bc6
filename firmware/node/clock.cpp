// Dates of HTTP.
#include "clock.hpp"

#include "kube32/formats/times.hpp"
#include "kube32/generated/limits.hpp"
#include "kube32/generated/names.hpp"

#include <charconv>

namespace kube32::node {

namespace {

constexpr std::string_view months = "JanFebMarAprMayJunJulAugSepOctNovDec";

int number(std::string_view text, size_t at, size_t digits) {
    int value = -1;
    const auto part = text.substr(at, digits);
    const auto read = std::from_chars(part.data(), part.data() + part.size(), value);
    return read.ptr == part.data() + part.size() ? value : -1;
}

} // namespace

uint64_t read_date(std::string_view text) {
    constexpr size_t length = 29;
    if (text.size() != length || text.substr(25) != " GMT") {
        return 0;
    }
    const size_t month = months.find(text.substr(8, 3));
    if (month == months.npos || month % 3 != 0) {
        return 0;
    }
    const auto days = unix_days(number(text, 12, 4), int(month / 3 + 1), number(text, 5, 2));
    const int hour = number(text, 17, 2);
    const int minute = number(text, 20, 2);
    const int second = number(text, 23, 2);
    if (!days || hour < 0 || minute < 0 || second < 0) {
        return 0;
    }
    const int64_t seconds = ((int64_t(*days) * 24 + hour) * 60 + minute) * 60 + second;
    return seconds < int64_t(limits::wall_clock_min_s) ? 0 : uint64_t(seconds);
}

uint64_t date_of(const net::Response &response) {
    return read_date(response.head.headers.find("Date").value_or(""));
}

async::Task<uint64_t> ask_time(async::Loop &loop, net::Place place, bool is_plain) {
    std::unique_ptr<net::Tls> blind;
    if (!is_plain) {
        auto made = net::Tls::for_client("", nullptr);
        if (!made) {
            co_return 0;
        }
        blind = std::move(*made);
        place.tls = blind.get();
    }
    net::Client client(loop, place);
    net::Client::Request request;
    request.target = names::path_ca;
    const auto answer = co_await client.ask(request);
    co_return answer ? date_of(*answer) : 0;
}

} // namespace kube32::node
