// k32_resp_asset: responds with a file of the pod's image, or with FILE.gz if the client accepts gzip.
#include "layout.hpp"
#include "pod_storage.hpp"

#include "kube32/formats/strings.hpp"

namespace kube32::kubelet {

namespace {

constexpr size_t asset_piece_bytes = 2048;
constexpr uint32_t client_poll_ms = 5;

bool accepts_gzip(const wasm::Request &request) {
    for (const wasm::RequestHeader &header : request.headers) {
        const std::string value =
            net::same_name(header.name, "Accept-Encoding") ? ascii_lower(header.value) : "";
        for (std::string_view rest = value; !rest.empty();) {
            std::string_view coding = consume_until(rest, ',');
            if (stripped(consume_until(coding, ';')) == "gzip") {
                return stripped(consume_until(coding, '=')) != "q" ||
                       !WordList("0 0.0 0.00 0.000").has(stripped(coding));
            }
        }
    }
    return false;
}

wasm::ResponseHeaders asset_headers(std::string_view name, bool has_gzip, bool is_gzip) {
    wasm::ResponseHeaders headers{{"Content-Type", "application/octet-stream"}};
    const std::string ending = ascii_lower(after_last(after_last(name, '/'), '.'));
    for (const auto &[known, type] : abi::asset_types) {
        if (ending == known) {
            headers[0].second = type;
        }
    }
    if (is_gzip) {
        headers.emplace_back("Content-Encoding", "gzip");
    }
    if (has_gzip) {
        headers.emplace_back("Vary", "Accept-Encoding");
    }
    return headers;
}

} // namespace

async::Task<int32_t> PodStorage::respond_with_asset(wasm::PodHost &host, std::string name, uint32_t status) {
    if (!storage::is_plain_path(name) || !card_.is_mounted()) {
        co_return abi::K32_ERR_NOENT;
    }
    std::string path = "kube32/images/" + bundle_ + "/" + name + ".gz";
    int32_t result = co_await card_.size(path);
    const bool has_gzip = result >= 0, is_gzip = has_gzip && accepts_gzip(host.request());
    if (!is_gzip) {
        path.resize(path.size() - 3);
        result = co_await card_.size(path);
    }
    if (result < 0 && (result == abi::K32_ERR_IO || !has_gzip)) {
        co_return result == abi::K32_ERR_IO ? abi::K32_ERR_IO : abi::K32_ERR_NOENT;
    }
    if (result < 0) {
        wasm::Client &client =
            host.take_response(abi::not_acceptable.status, {{"Content-Type", "application/json"}});
        client.body(as_bytes(abi::not_acceptable.body));
        client.end();
        co_return 0;
    }
    wasm::Client &client = host.take_response(status, asset_headers(name, has_gzip, is_gzip));
    result = co_await send_file(path, client);
    if (result == 0) {
        client.end();
    } else {
        client.cut_off();
    }
    co_return result;
}

async::Task<int32_t> PodStorage::send_file(const std::string &path, wasm::Client &client) {
    std::string piece;
    for (uint32_t at = 0;; at += uint32_t(piece.size())) {
        const int32_t got = co_await card_.read(path, at, asset_piece_bytes, piece);
        if (got <= 0) {
            co_return got == 0 ? 0 : int32_t(abi::K32_ERR_IO);
        }
        const uint64_t end_ms = loop_.now_ms() + limits::pod_response_stall_ms;
        for (Bytes rest = as_bytes(piece); !rest.empty();) {
            const int32_t taken = client.body(rest);
            if (taken < 0 || (taken == 0 && loop_.now_ms() > end_ms)) {
                co_return abi::K32_ERR_IO;
            }
            rest = rest.subspan(size_t(taken));
            if (taken == 0) {
                co_await loop_.sleep(client_poll_ms);
            }
        }
    }
}

} // namespace kube32::kubelet
