// GET /capacity and GET /footprint: what this node can restore, and what one of its containers holds.
// POST /preload: prepares a restore.
#include "endpoints.hpp"

#include "query.hpp"
#include "saving_space.hpp"
#include "storage/layout.hpp"

#include "kube32/base/pod_pool.hpp"
#include "kube32/generated/board.hpp"
#include "kube32/generated/messages_code.hpp"
#include "kube32/generated/messages_fit.hpp"
#include "kube32/hardware/board.hpp"
#include "kube32/json/text.hpp"
#include "kube32/platform/system.hpp"
#include "kube32/wasm/device_call.hpp"

#include <algorithm>
#include <numeric>

namespace kube32::kubelet {

namespace {

void put(JsonText &text, std::string_view name, uint64_t value) {
    text.json.name(name);
    text.json.number(value);
}

void put_limits(JsonText &text) {
    text.begin("limits");
    put(text, "memoryBytes", limits::pod_memory_default_max_bytes);
    put(text, "moduleBytes", limits::module_bytes);
    put(text, "filesBytes", limits::k32s_files_bytes);
    put(text, "volumeBytes", limits::pod_empty_dir_bytes);
    put(text, "volumeFiles", limits::pod_empty_dir_files);
    put(text, "configBytes", limits::k32s_config_bytes);
    put(text, "channels", limits::pod_channels);
    put(text, "tableElements", limits::pod_table_elements);
    put(text, "eventBytes", limits::pod_payload_bytes);
    text.json.end_object();
}

uint64_t pool_bytes(const PodWorker &pod) {
    uint64_t sum = 0;
    for (const auto &container : pod.containers()) {
        if (Run *run = container->run()) {
            sum += run->charged_bytes();
        }
    }
    return sum;
}

void put_instance(JsonText &text, Run &run) {
    const wasm::Module &module = run.module();
    put(text, "memoryBytes", run.memory_bytes());
    if (module.memory.maximum) {
        put(text, "memoryMaxPages", *module.memory.maximum);
    }
    put(text, "moduleBytes", module.wasm_bytes);
    put(text, "channels", run.channels().count());
    size_t elements = 0;
    for (uint32_t index = 0; index < module.tables.size(); index++) {
        elements = std::max(elements, run.instance().table(index).size());
    }
    put(text, "tableElements", elements);
}

void put_files(JsonText &text, const EmptyDirs &volumes) {
    if (volumes.empty()) {
        return;
    }
    std::vector<std::string> left;
    uint64_t all = 0;
    uint64_t bytes = 0;
    size_t files = 0;
    for (const auto &[name, volume] : volumes_to_save(volumes, left)) {
        all += volume->snapshot_bytes();
        bytes = std::max(bytes, volume->bytes());
        files = std::max(files, volume->files());
    }
    put(text, "filesBytes", all);
    put(text, "volumeBytes", bytes);
    put(text, "volumeFiles", files);
}

} // namespace

async::Task<void> Endpoints::capacity(Request request) {
    const bool has_pool = memory::pod_pool_bytes() != 0;
    JsonText text;
    text.json.begin_object();
    if constexpr (board::has_node_storage) {
        if (node_.facts.card != nullptr) {
            co_await storage::put_bundles(*node_.facts.card, text);
        }
    }
    put_limits(text);
    const uint64_t uncharged = memory::pod_pool_free_bytes();
    put(text, "freeBytes",
        has_pool ? uncharged - std::min(uncharged, roster_.object_charge()) : node_.free_bytes());
    if (has_pool) {
        put(text, "largestBytes", memory::largest_for_pod());
        put(text, "podOverheadBytes", limits::pod_pool_overhead_bytes);
        put(text, "socketBytes", limits::pod_socket_bytes);
        put(text, "tlsSessionBytes", limits::pod_tls_session_bytes);
    }
    if (node_.hardware != nullptr && node_.hardware->has_layout()) {
        put(text, "pwmOutputs", hardware::pwm_outputs);
        put(text, "pwmTimers", hardware::pwm_timers);
    }
    if (const auto gaps = platform::free_file_gaps()) {
        put(text, "flashFreeBytes", std::accumulate(gaps->begin(), gaps->end(), uint64_t(0)));
    }
    text.begin("pods");
    for (const PodPtr &pod : registry_.all()) {
        put(text, pod->space() + "/" + pod->name(), has_pool ? pool_bytes(*pod) : pod->memory_bytes());
    }
    text.json.end_object();
    text.json.end_object();
    const std::string body = text.take();
    co_await request.exchange.answer(200, json_type, body);
}

async::Task<void> Endpoints::preload(Request request) {
    const std::string image = net::parameter(request.query, "image").value_or("");
    const std::string digest = net::parameter(request.query, "digest").value_or("");
    if (module_of(image).empty()) {
        co_await refuse(request.exchange, "BadRequest", words(text::statuses::image_invalid, image));
    } else if (!is_sha256(digest)) {
        co_await refuse(request.exchange, "BadRequest", std::string(text::code::digest.text));
    } else {
        const std::string reference = net::parameter(request.query, "program").value_or("");
        ProgramPtr program; // if it is missing, the restore reports that
        co_await node_.modules.load_program(program_digest(reference), program);
        const Obstacle obstacle = co_await node_.modules.preload(image, digest, node_.facts.card);
        const std::string_view reason = obstacle.kind == Obstacle::Kind::memory  ? "InsufficientStorage"
                                        : obstacle.kind == Obstacle::Kind::image ? "NotFound"
                                                                                 : "BadRequest";
        if (obstacle) {
            co_await refuse(request.exchange, reason, obstacle.message);
        } else {
            co_await request.exchange.answer(200, json_type, "{}");
        }
    }
}

std::string Endpoints::unsavable() {
    const SavingSpace space = check_saving_space(registry_, node_.modules, "");
    return space.excess.empty()
               ? std::string()
               : words(text::fit::flash, space.needed_bytes, node_.facts.name, space.free_bytes);
}

async::Task<void> Endpoints::footprint(Request request) {
    const Found found = co_await find(request);
    if (found.pod == nullptr) {
        co_return;
    }
    JsonText text;
    text.json.begin_object();
    if (Run *run = found.container->run(); run != nullptr && !run->has_ended()) {
        put_instance(text, *run);
        put_files(text, found.pod->empty_dirs());
        put(text, "configBytes", found.container->saved_config_bytes());
        if constexpr (board::has_node_storage) {
            const auto &imports = run->module().imports;
            if (node_.facts.card != nullptr &&
                std::count(imports.begin(), imports.end(), uint16_t(wasm::AbiFunctionId::k32_resp_asset))) {
                const std::string bundle(storage::bundle_name(found.container->record().image));
                const bool has_files = co_await storage::has_assets(*node_.facts.card, bundle);
                if (has_files) {
                    text.put("assets", bundle);
                }
            }
        }
    }
    text.json.end_object();
    const std::string body = text.take();
    co_await request.exchange.answer(200, json_type, body);
}

} // namespace kube32::kubelet
