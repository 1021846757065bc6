// The endpoints /savedStates and /savedOutputs, through which what workloads have saved is copied and
// deleted.
#include "endpoints.hpp"

#include "saved_states.hpp"

#include "kube32/formats/strings.hpp"
#include "kube32/generated/abi.hpp"
#include "kube32/generated/messages.hpp"
#include "kube32/generated/messages_devices.hpp"
#include "kube32/generated/messages_hardware.hpp"
#include "kube32/hardware/board.hpp"
#include "kube32/platform/files.hpp"

namespace kube32::kubelet {

async::Task<void> Endpoints::saved_states(Request request) {
    net::Exchange &exchange = request.exchange;
    SavedStates &states = *node_.surroundings.saved_states();
    std::string record;
    if (exchange.request.method == "GET") {
        exchange.begin(200);
        exchange.header("Content-Type", "application/octet-stream");
        exchange.body_in_pieces();
        const std::vector<std::string> files = states.files();
        for (const std::string &file : files) {
            record = as_text(platform::KeptFile(file).content());
            // An empty record is a file that cannot be read now.
            record.insert(0, decimal(record.size()) + "\n");
            co_await exchange.write(as_bytes(record));
        }
        co_await exchange.end();
        co_return;
    }
    const bool is_put = exchange.request.method == "PUT";
    const net::Exchange::Got got = co_await exchange.read_all(record, 2 * abi::state_bytes);
    if (got == net::Exchange::Got::broken) {
        co_return;
    }
    const bool is_delete = exchange.request.method == "DELETE";
    int32_t error = abi::K32_ERR_INVAL;
    if (is_delete) {
        const std::string path = net::parameter(request.query, "workload").value_or("");
        error = path.empty() ? error : states.remove(path);
    } else if (is_put && got != net::Exchange::Got::too_large) {
        error = got == net::Exchange::Got::no_room ? int32_t(abi::K32_ERR_NOSPC) : states.put(record);
    }
    if (error == 0) {
        co_await exchange.answer(200, client::json_type, "{}");
        co_return;
    }
    const char *reason = "InsufficientStorage";
    std::string message = words(text::statuses::state_unstored, unsigned(limits::node_saved_states));
    if (!is_put && !is_delete) {
        reason = "MethodNotAllowed";
        message = words(text::answers::method_unknown, "/savedStates", "GET, PUT, DELETE");
    } else if (error == abi::K32_ERR_INVAL) {
        reason = "BadRequest";
        message = text::devices::state_invalid.text;
    }
    co_await refuse(exchange, reason, std::move(message));
}

async::Task<void> Endpoints::saved_outputs(Request request) {
    constexpr size_t line_bytes = 96;
    net::Exchange &exchange = request.exchange;
    std::string body;
    const net::Exchange::Got got = co_await exchange.read_all(body, line_bytes);
    if (got == net::Exchange::Got::broken) {
        co_return;
    }
    const bool is_get = exchange.request.method == "GET";
    const char *reason = nullptr;
    if (is_get) {
        body = node_.hardware != nullptr ? node_.hardware->saved_outputs() : std::string();
    } else if (exchange.request.method != "PUT") {
        reason = "MethodNotAllowed";
        body = words(text::answers::method_unknown, "/savedOutputs", "GET, PUT");
    } else if (node_.hardware == nullptr) {
        reason = "NotFound";
        body = words(text::hardware::no_hardware, node_.facts.name);
    } else if (const int32_t error = got == net::Exchange::Got::whole ? node_.hardware->put_saved_output(body)
                                                                      : int32_t(abi::K32_ERR_INVAL);
               error == abi::K32_ERR_INVAL) {
        reason = "BadRequest";
        body = text::devices::state_invalid.text;
    } else if (error != 0) {
        reason = "InsufficientStorage";
        body = words(text::storage::failed, node_.facts.name, "EIO");
    } else {
        body = "{}";
    }
    if (reason != nullptr) {
        co_await refuse(exchange, reason, std::move(body));
    } else {
        co_await exchange.answer(200, is_get ? std::string_view("text/plain") : client::json_type, body);
    }
}

} // namespace kube32::kubelet
