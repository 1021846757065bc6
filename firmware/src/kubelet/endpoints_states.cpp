// GET and PUT /savedStates, with which backups and kube32-cli deploy copy the saved state of workloads.
#include "endpoints.hpp"

#include "saved_states.hpp"

#include "kube32/formats/strings.hpp"
#include "kube32/generated/abi.hpp"
#include "kube32/generated/messages.hpp"
#include "kube32/generated/messages_devices.hpp"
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
    const int32_t error = !is_put || got == net::Exchange::Got::too_large ? abi::K32_ERR_INVAL
                          : got == net::Exchange::Got::no_room            ? abi::K32_ERR_NOSPC
                                                                          : states.put(record);
    if (error == 0) {
        co_await exchange.answer(200, client::json_type, "{}");
        co_return;
    }
    const char *reason = "InsufficientStorage";
    std::string message = words(text::statuses::state_unstored, unsigned(limits::node_saved_states));
    if (!is_put) {
        reason = "MethodNotAllowed";
        message = words(text::answers::method_unknown, "/savedStates", "GET, PUT");
    } else if (error == abi::K32_ERR_INVAL) {
        reason = "BadRequest";
        message = text::devices::state_invalid.text;
    }
    co_await refuse(exchange, reason, std::move(message));
}

} // namespace kube32::kubelet
