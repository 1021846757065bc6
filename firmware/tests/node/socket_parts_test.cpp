// The parts of a pod's sockets whose cases depend on where the data is split.
#include "../../src/kubelet/sockets/connection.hpp"
#include "../../src/kubelet/sockets/receive_buffer.hpp"
#include "../../src/kubelet/sockets/response_parser.hpp"

#include "../testing.hpp"

#include <random>

using namespace kube32;
using namespace kube32::kubelet;

namespace {

// The status, the number of headers and the body, or "invalid". The client reads only when it must.
std::string parsed_in_pieces(std::string_view written, size_t piece_bytes) {
    async::Loop loop;
    Call call(loop);
    ResponseParser parser(call);
    std::string body;
    while (!written.empty()) {
        const size_t taken = parser.feed(written.substr(0, piece_bytes));
        written.remove_prefix(taken);
        if (taken == 0) {
            REQUIRE(!call.has_room());
            body += std::exchange(call.piece, {});
        }
    }
    parser.finish();
    if (parser.is_invalid()) {
        return "invalid";
    }
    return std::to_string(parser.status()) + " " + std::to_string(call.answer_headers.size()) + " " + body +
           call.piece;
}

} // namespace

TEST_CASE("a socket's response is the same however the pod splits its writes") {
    const std::string large(2 * limits::pod_response_ahead_bytes + 1, 'x');
    const std::string chunked = "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n";
    const std::vector<std::pair<std::string, std::string>> rows = {
        {"HTTP/1.0 404 Not Found\nA: b\nConnection: close\n\nnone", "404 2 none"},
        {"\r\n HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 201\r\nContent-Length: 2\r\n\r\nhello", "201 1 he"},
        {"HTTPS is not a head", "200 1 HTTPS is not a head"},
        {chunked + "2;a\r\nhe\r\n3\r\nllo\r\n0\r\n\r\nmore", "200 1 hello"},
        {chunked + "100000000\r\n", "invalid"},
        {chunked + "-1\r\n", "invalid"},
        {"HTTP/1.1 200 OK\nContent-Length: 99999999999999999999999\n\nshort", "200 1 short"},
        {"HTTP/1.1 2000\n\n", "invalid"},
        {"HTTP/1.1 200 OK\n\n" + large, "200 1 " + large},
    };
    for (const auto &row : rows) {
        const std::string &written = row.first;
        for (const size_t piece_bytes : {size_t(1), size_t(3), size_t(4096), written.size()}) {
            CAPTURE(written.substr(0, 80));
            CHECK((parsed_in_pieces(written, piece_bytes) == row.second));
        }
    }
}

TEST_CASE("the receive buffers of a container keep their own bytes in order as they wrap") {
    async::Loop loop;
    async::Signal stir(loop);
    Log log(loop, "");
    SocketContext context(loop, stir, log, 2);
    REQUIRE(context.buffers.reserve(2 * limits::pod_socket_bytes));
    std::optional<ReceiveBuffer> earlier(std::in_place, context);
    ReceiveBuffer second(context);
    earlier.reset();
    ReceiveBuffer first(context);

    std::minstd_rand random(1);
    std::array<std::string, 2> expected;
    for (int step = 0; step < 400; step++) {
        ReceiveBuffer &buffer = step % 2 == 0 ? first : second;
        std::string &held = expected[size_t(step % 2)];
        std::string added(random() % (buffer.free_bytes() + 1), '\0');
        for (char &c : added) {
            c = char(random());
        }
        buffer.append(as_bytes(added));
        held += added;
        std::vector<uint8_t> into(random() % limits::pod_socket_bytes);
        const size_t count = buffer.take(into);
        REQUIRE(count == std::min(into.size(), held.size()));
        REQUIRE((as_text(Bytes(into).first(count)) == std::string_view(held).substr(0, count)));
        held.erase(0, count);
    }
}
