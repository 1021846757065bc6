// The kubelet's `hardware` endpoint: docs/reference/hardware.md.
#include "endpoints.hpp"

#include "query.hpp"
#include "words.hpp"

#include "kube32/formats/strings.hpp"
#include "kube32/generated/messages_hardware.hpp"
#include "kube32/hardware/board.hpp"
#include "kube32/hardware/simulation.hpp"
#include "kube32/platform/heap.hpp"

namespace kube32::kubelet {

namespace {

// The copy belongs to the model, not to the board's heap.
std::string screen_of(hardware::Board &board) {
    const heap::OffBoard machine;
    const auto [width, height] = board.layout().display.size;
    std::string pixels(2u * width * height, '\0');
    for (uint32_t y = 0; y < height; y++) {
        board.simulation()->read_screen(y, {reinterpret_cast<uint8_t *>(&pixels[2 * y * width]), 2u * width});
    }
    return pixels;
}

// `body` is the request's, and afterwards the response's.
async::Task<Error> serve_hardware(async::Loop &loop, hardware::Board &board, std::string_view method,
                                  std::string_view path, std::string_view query, std::string &body) {
    hardware::Simulation *models = board.simulation();
    Error error;
    if (method == "GET" && path.empty()) {
        const std::optional<int64_t> after = parse_integer(net::parameter(query, "after").value_or("0"));
        if (!after) {
            co_return Error::of(ErrorKind::argument, text::hardware::bad_input, "after", "a number");
        }
        co_await async::within(loop, hardware::change_wait_ms, board.wait_for_change(uint32_t(*after)));
        body = board.state();
        co_return error;
    }
    if (method == "POST" && path == "keys") {
        error = co_await board.type(body);
    } else if (method == "PUT" && board.test_lease() != nullptr && consume(path, "pins/")) {
        error = co_await board.set_test_input(path, body);
    } else if (models == nullptr) {
        error = Error::of(ErrorKind::conflict, text::hardware::not_simulated);
    } else if (method == "GET" && path == "screen" && board.layout().display.chip != hardware::Chip::none) {
        body = screen_of(board);
        co_return error;
    } else if (method == "PUT") {
        board.note_change();
        error = co_await models->set_input(path, body);
    } else if (method == "DELETE") {
        board.note_change();
        error = models->remove_input(path);
    } else {
        error = Error::of(ErrorKind::refused, text::hardware::no_input, path);
    }
    body = "{}";
    co_return error;
}

} // namespace

async::Task<void> Endpoints::board_hardware(net::Exchange &exchange, std::string_view path,
                                            std::string_view query) {
    std::string body;
    const net::Exchange::Got got = co_await exchange.read_all(body, hardware::input_bytes);
    if (got == net::Exchange::Got::broken) {
        co_return;
    }
    Error error;
    if (node_.hardware == nullptr) {
        error = Error::of(ErrorKind::refused, text::hardware::no_hardware, node_.facts.name);
    } else if (!node_.hardware->has_layout()) {
        error = Error::of(ErrorKind::refused, text::hardware::no_board, hardware::layout_names());
    } else if (got == net::Exchange::Got::no_room) {
        co_await refuse_for_memory(exchange);
        co_return;
    } else if (got != net::Exchange::Got::whole) {
        error = Error::of(ErrorKind::full, text::answers::body_too_large, exchange.request.body.length,
                          hardware::input_bytes);
    } else {
        error =
            co_await serve_hardware(node_.loop, *node_.hardware, exchange.request.method, path, query, body);
    }
    if (error) {
        const std::string_view reason = error.kind() == ErrorKind::refused    ? "NotFound"
                                        : error.kind() == ErrorKind::conflict ? "Conflict"
                                        : error.kind() == ErrorKind::full     ? "RequestEntityTooLarge"
                                                                              : "BadRequest";
        co_await refuse(exchange, reason, std::string(error.text()), error.cause());
    } else {
        const std::string_view type = path == "screen" ? "application/octet-stream" : json_type;
        co_await exchange.answer(200, type, body);
    }
}

} // namespace kube32::kubelet
