#include "kube32/proxy/transfer.hpp"

#include "kube32/base/memory.hpp"
#include "kube32/formats/strings.hpp"

#include <algorithm>
#include <array>

namespace kube32::proxy {

namespace {

// The rules must get a Device's report also while the heap is low.
constexpr size_t unchecked_response_bytes = 2048;

} // namespace

WholeTransfer::WholeTransfer(Bytes body, uint32_t capacity, std::string &into) : unsent_(body), into_(into) {
    body_bytes = int64_t(body.size());
    most_bytes = capacity;
}

async::Task<int32_t> WholeTransfer::read(MutableBytes into) {
    const size_t count = std::min(into.size(), unsent_.size());
    std::copy_n(unsent_.begin(), count, into.begin());
    unsent_ = unsent_.subspan(count);
    co_return int32_t(count);
}

void WholeTransfer::begin(uint32_t, int64_t length) {
    if (length > 0 && uint64_t(length) <= unchecked_response_bytes) {
        into_.reserve(size_t(std::min(length, int64_t(most_bytes) + 1)));
    }
}

async::Task<int32_t> WholeTransfer::write(Bytes piece) {
    piece = piece.first(size_t(std::min<uint64_t>(piece.size(), uint64_t(most_bytes) + 1 - into_.size())));
    if (into_.size() + piece.size() > unchecked_response_bytes &&
        !memory::has_room_for(into_, piece.size())) {
        co_return abi::K32_ERR_NOMEM;
    }
    into_ += as_text(piece);
    co_return into_.size() > most_bytes ? enough : 0;
}

async::Task<int32_t> read_whole_body(Transfer &transfer, std::string &into) {
    constexpr size_t step_bytes = 512;
    const bool is_known = transfer.body_bytes >= 0;
    while (int64_t(into.size()) != transfer.body_bytes) {
        const size_t before = into.size();
        if (std::max(transfer.body_bytes, int64_t(before)) > abi::request_bytes) {
            co_return abi::K32_ERR_TOOBIG;
        }
        const size_t wanted = is_known ? size_t(transfer.body_bytes) - before : step_bytes;
        if (!memory::has_room_for(into, wanted)) {
            co_return abi::K32_ERR_NOMEM;
        }
        into.resize(before + wanted);
        const int32_t got =
            co_await transfer.read({reinterpret_cast<uint8_t *>(into.data()) + before, wanted});
        into.resize(before + size_t(std::max<int32_t>(got, 0)));
        if (got <= 0) {
            break;
        }
    }
    co_return 0;
}

async::Task<int32_t> pass_body(net::BodySource &body, Transfer &transfer) {
    std::array<uint8_t, 256> piece;
    while (true) {
        const int32_t got = co_await body.read(piece);
        if (got <= 0) {
            co_return got < 0 ? int32_t(abi::K32_ERR_IO) : 0;
        }
        const int32_t result = co_await transfer.write(Bytes(piece).first(size_t(got)));
        if (result != 0) {
            co_return std::min<int32_t>(result, 0);
        }
    }
}

std::string head_text(uint32_t status, const Headers &headers) {
    std::string text = "HTTP/1.1 " + decimal(status);
    text.append(" ").append(net::reason_phrase(status)).append(net::line_end);
    for (const auto &[name, value] : headers) {
        text.append(name).append(": ").append(value).append(net::line_end);
    }
    text += net::line_end;
    return text;
}

} // namespace kube32::proxy
