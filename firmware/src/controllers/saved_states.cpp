#include "kube32/controllers/saved_states.hpp"

#include "kube32/api/nodes/kubelets.hpp"
#include "kube32/generated/abi.hpp"
#include "kube32/generated/limits.hpp"
#include "kube32/generated/names.hpp"

#include <array>

namespace kube32::controllers::saved_states {

using namespace api;

namespace {

constexpr uint32_t retry_ms = 2000;
constexpr size_t record_bytes = 2 * size_t(abi::state_bytes);

// Removes the complete records from the start of `buffer`, and keeps the workload's. False if one is invalid.
bool take_records(std::string &buffer, std::string_view workload, std::string &record) {
    while (contains(buffer, "\n")) {
        std::string_view rest = buffer;
        const int64_t length = parse_integer(consume_until(rest, '\n')).value_or(0);
        if (length <= 0 || length > int64_t(record_bytes)) {
            return false;
        }
        if (rest.size() < size_t(length)) {
            return true;
        }
        if (rest.starts_with(cat(workload, " "))) {
            record = rest.substr(0, size_t(length));
        }
        buffer.erase(0, buffer.size() - rest.size() + size_t(length));
    }
    return buffer.size() < record_bytes;
}

// A computer's list can be far larger than a board's heap, so it is read one record at a time.
async::Task<bool> find_record(KubeletStream &stream, std::string_view workload, std::string &record) {
    std::string buffer;
    std::array<uint8_t, 128> piece{};
    record.clear();
    while (take_records(buffer, workload, record)) {
        const int32_t got = co_await stream.read(piece);
        if (got <= 0) {
            co_return got == 0 && buffer.empty();
        }
        buffer.append(as_text(Bytes(piece.data(), size_t(got))));
    }
    co_return false;
}

// Reads the record of `workload`, or sends `record` if no workload is given.
async::Task<bool> transfer(Cluster &cluster, std::string_view node, std::string_view workload,
                           std::string &record) {
    // A node that has failed is declared lost before this.
    const uint64_t deadline_ms = cluster.loop.now_ms() + 2 * uint64_t(limits::node_lost_ms);
    net::Client::Request request{.target = "/savedStates"};
    if (workload.empty()) {
        request.method = "PUT";
        request.body = record;
    }
    KubeletStream stream;
    while (is_reachable(cluster, node) && cluster.loop.now_ms() < deadline_ms) {
        const Failure failure = co_await cluster.kubelets->request(node, request, stream);
        const uint32_t status = failure ? failure.code() : stream.status();
        bool is_done = status == 200;
        if (is_done && !workload.empty()) {
            is_done = co_await find_record(stream, workload, record);
        }
        if (is_done || status == 404 || status == 507) {
            co_return is_done;
        }
        stream.close();
        co_await cluster.loop.sleep(retry_ms);
    }
    co_return false;
}

} // namespace

std::string workload_of(const Value &pod) {
    const Value &owner = controller_of(pod);
    if (!WordList("Deployment DaemonSet Job Device").has(owner.str("kind"))) {
        return cat(namespace_of(pod), "/pods/", name_of(pod));
    }
    return cat(namespace_of(pod), "/", ascii_lower(owner.str("kind")), "s/", owner["name"]);
}

int64_t generation(const Value &node, std::string_view workload) {
    for (const Value &entry : node.at("status.volumesInUse")) {
        std::string_view rest = entry.str();
        if (consume(rest, cat(names::saved_state_prefix, workload, "/")) && is_digits(rest)) {
            return parse_integer(rest).value_or(-1);
        }
    }
    return -1;
}

bool is_reachable(const Cluster &cluster, std::string_view node) {
    const Value found = cluster.get(Kind::Node, node);
    return is_true(found, "Ready") && found.at("status.addresses");
}

async::Task<bool> read(Cluster &cluster, std::string_view node, std::string_view workload,
                       std::string &record) {
    return transfer(cluster, node, workload, record);
}

async::Task<bool> write(Cluster &cluster, std::string_view node, std::string &record) {
    return transfer(cluster, node, {}, record);
}

} // namespace kube32::controllers::saved_states
