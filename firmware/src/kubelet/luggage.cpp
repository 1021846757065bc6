// The sections FILES, LOG, CONFIG, POD and STATE.
#include "luggage.hpp"

#include "files_reader.hpp"
#include "words.hpp"

#include "kube32/base/memory.hpp"
#include "kube32/base/pod_pool.hpp"
#include "kube32/formats/k32s.hpp"
#include "kube32/generated/messages.hpp"
#include "kube32/generated/names.hpp"
#include "kube32/json/text.hpp"

#include <algorithm>

namespace kube32::kubelet {

namespace {

template <class Number> void append(std::string &to, Number number) {
    to.append(reinterpret_cast<const char *>(&number), sizeof number); // little-endian, as all our targets
}

// What precedes the content in an entry of FILES or CONFIG.
void append_header(std::string &to, uint8_t kind, std::string_view name, size_t content_bytes) {
    append(to, kind);
    append(to, uint16_t(name.size()));
    to += name;
    append(to, uint32_t(content_bytes));
}

void append_line(std::string &to, uint8_t kind, uint64_t unix_us, std::string_view content) {
    append(to, kind);
    append(to, uint64_t(unix_us * 1000));
    append(to, uint32_t(content.size()));
    to += content;
}

// Reads entries; what is cut off reads as empty, and says so.
class Entries {
  public:
    explicit Entries(std::string_view content) : rest_(content) {}
    bool more() const { return !rest_.empty() && is_whole_; }
    bool is_whole() const { return is_whole_; }
    uint64_t number(size_t bytes) {
        uint64_t found = 0;
        int shift = 0;
        for (const char byte : take(bytes)) {
            found |= uint64_t(uint8_t(byte)) << shift;
            shift += 8;
        }
        return found;
    }
    std::string_view take(size_t bytes) {
        is_whole_ = is_whole_ && bytes <= rest_.size();
        const std::string_view taken = rest_.substr(0, bytes);
        rest_.remove_prefix(taken.size());
        return taken;
    }

  private:
    std::string_view rest_;
    bool is_whole_ = true;
};

std::string too_large(const std::string &volume, size_t found, std::string_view unit, uint64_t limit) {
    return words(text::blockers::empty_dir, volume, found, unit, static_cast<unsigned long long>(limit));
}

wasm::SharedText shared(std::string text) {
    return std::make_shared<std::string>(std::move(text));
}

std::vector<wasm::SharedText> files_section(const EmptyDirs &empty_dirs, std::vector<std::string> &faults) {
    std::vector<wasm::SharedText> parts;
    for (const auto &[name, volume] : volumes_to_save(empty_dirs, faults)) {
        volume->each([&parts, &top = name](const std::string &path, const wasm::SharedText &file) {
            std::string header;
            append_header(header, file ? names::k32s_file : names::k32s_folder, top + "/" + path,
                          file ? file->size() : 0);
            parts.push_back(shared(std::move(header)));
            if (file) {
                parts.push_back(file);
            }
        });
    }
    return parts;
}

template <class Found> void each_entry(const Config &config, Found found) {
    for (const auto &[name, value] : config.env_from) {
        found(names::k32s_config_env_from, name, value);
    }
    for (const auto &[name, value] : config.env) {
        found(names::k32s_config_env, name, value);
    }
    for (const auto &[volume, files] : config.files) {
        for (const auto &[path, file] : files) {
            found(names::k32s_config_file, volume + "/" + path, file);
        }
    }
}

// How the run before ended, and how often the container has restarted: it goes on counting where it goes on.
std::string end_with_restarts(const Record &record) {
    const std::string &end = record.last_terminated; // an object
    if (record.restarts == 0) {
        return end;
    }
    std::string text = end.substr(0, end.rfind('}'));
    text += R"(,"restartCount":)";
    Field(record.restarts).append_to(text);
    text += '}';
    return text;
}

std::string log_section(const Luggage &luggage) {
    std::string content;
    const auto add = [&content](const Log *log, uint8_t kind) {
        for (const LogLine &line :
             log == nullptr ? std::vector<LogLine>() : log->last(limits::k32s_log_bytes)) {
            constexpr size_t header_bytes = 13;
            if (memory::has_room_for(content, header_bytes + line.text.size())) { // the state matters more
                append_line(content, kind, line.unix_us, line.text);
            }
        }
    };
    add(luggage.log, names::k32s_log_line);
    if (!luggage.record.last_terminated.empty()) {
        add(luggage.previous_log, names::k32s_log_previous_line);
        append_line(content, names::k32s_log_previous_end, 0, end_with_restarts(luggage.record));
    }
    return content;
}

// What a user would write to get the pod again. Empty if memory is short.
std::string pod_section(const client::Object &pod, const std::string &container) {
    JsonText text(JsonText::checked);
    const auto copy = [&text](JsonView parent, std::string_view name) {
        text.json.name(name);
        parent[name] ? text.put_value(parent[name]) : text.json.text("{}");
    };
    text.json.begin_object();
    copy(pod["metadata"], "annotations");
    text.put("container", container);
    copy(pod["metadata"], "labels");
    text.put("name", pod.name());
    copy(pod.whole(), "spec");
    text.json.end_object();
    return text.take();
}

Error unpack_config(Entries &entries, Config &config) {
    while (entries.more()) {
        const uint64_t kind = entries.number(1);
        const std::string_view name = entries.take(entries.number(2));
        const std::string_view content = entries.take(entries.number(4));
        if (!memory::has_block_anywhere(content.size() + 1)) {
            return Error::of(ErrorKind::memory, text::statuses::no_memory_now);
        }
        if (kind == names::k32s_config_file) {
            std::string volume;
            std::string below;
            if (Error error = split_path("CONFIG", name, volume, below)) {
                return error;
            }
            config.files[volume][below] = content;
        } else {
            (kind == names::k32s_config_env ? config.env : config.env_from)[std::string(name)] = content;
        }
    }
    return {};
}

// How a run ended, if it is that: it becomes part of a pod's status, which clients parse.
std::string end_of(std::string_view content, uint32_t &restarts) {
    const client::ObjectPtr said = client::Object::read(std::string(content));
    if (said == nullptr || !(*said)["exitCode"]) {
        return {};
    }
    restarts = uint32_t(std::clamp<int64_t>((*said)["restartCount"].number(), 0, INT32_MAX));
    JsonText text;
    text.json.begin_object();
    text.json.name("exitCode");
    text.json.number(int64_t(int32_t((*said)["exitCode"].number())));
    for (const std::string_view name : {"reason", "message", "containerID"}) {
        if ((*said)[name]) {
            text.put(name, (*said)[name].text());
        }
    }
    for (const std::string_view name : {"startedAt", "finishedAt"}) {
        if (read_time((*said)[name].text())) {
            text.put(name, (*said)[name].text());
        }
    }
    text.json.end_object();
    return text.take();
}

void unpack_log(Entries entries, Unpacked &into) {
    while (entries.more()) {
        const uint64_t kind = entries.number(1);
        const uint64_t unix_us = entries.number(8) / 1000;
        const std::string_view content = entries.take(entries.number(4));
        if (kind == names::k32s_log_previous_end) {
            into.previous_end = end_of(content, into.restarts);
        } else {
            (kind == names::k32s_log_line ? into.log : into.previous_log)
                .push_back({0, unix_us, std::string(content)});
        }
    }
}

Error unpack_state(Entries &entries, size_t section_bytes, Unpacked &into) {
    while (entries.more()) {
        const uint64_t kind = entries.number(1);
        const auto generation = uint32_t(entries.number(4));
        const std::string_view node = entries.take(entries.number(2));
        const std::string_view value = entries.take(entries.number(4));
        if (value.size() > abi::state_bytes) {
            return Error::of(ErrorKind::refused, text::refusals::section_limit, "STATE", value.size(),
                             "bytes", abi::state_bytes);
        }
        if (kind != names::k32s_state_value || !entries.is_whole()) {
            return Error::of(ErrorKind::refused, text::refusals::section_length, "STATE", section_bytes);
        }
        into.state = CarriedState{generation, std::string(node), std::string(value)};
    }
    return {};
}

} // namespace

std::map<std::string, const wasm::MemoryVolume *> volumes_to_save(const EmptyDirs &empty_dirs,
                                                                  std::vector<std::string> &faults) {
    std::multimap<uint64_t, const EmptyDirs::value_type *> by_size;
    for (const auto &entry : empty_dirs) {
        by_size.emplace(entry.second->snapshot_bytes(), &entry);
    }
    uint64_t left = limits::k32s_files_bytes;
    std::map<std::string, const wasm::MemoryVolume *> chosen;
    for (const auto &[size, entry] : by_size) {
        if (size > left) {
            faults.push_back(too_large(entry->first, size_t(size), "bytes", left));
        } else {
            left -= size;
            chosen[entry->first] = entry->second.get();
        }
    }
    return chosen;
}

size_t config_bytes(const Config &config) {
    size_t sum = 0;
    each_entry(config, [&sum](uint8_t, const std::string &name, const std::string &value) {
        sum += entry_overhead_bytes + name.size() + value.size();
    });
    return sum;
}

std::string config_section(const Config &config) {
    std::string content;
    content.reserve(config_bytes(config));
    each_entry(config, [&content](uint8_t kind, const std::string &name, const std::string &value) {
        append_header(content, kind, name, value.size());
        content += value;
    });
    return content;
}

Error read_config(std::string_view section, Config &into) {
    Entries entries(section);
    Error error = unpack_config(entries, into);
    return error || entries.is_whole() ? std::move(error) : Error(ErrorKind::cut, "CONFIG");
}

std::vector<std::string> Luggage::pack(Run &into, std::string &left, size_t &oversized) const {
    std::vector<std::string> blockers;
    const auto put = [&](k32s::Own section, std::vector<wasm::SharedText> parts) {
        into.packed[uint16_t(section)] = std::move(parts);
        if (const Error error = into.put_section(uint16_t(section), {})) {
            blockers.emplace_back(error.text());
        }
    };
    if (!empty_dirs.empty()) {
        std::vector<std::string> faults;
        put(k32s::Own::FILES, files_section(empty_dirs, faults));
        if (pod.annotation(names::ann_empty_dir) != "Discard") {
            blockers.insert(blockers.end(), faults.begin(), faults.end());
            oversized = faults.size();
        } else {
            for (const std::string &fault : faults) {
                left += left.empty() ? "" : "; ";
                left += fault;
            }
        }
    }
    put(k32s::Own::LOG, {shared(log_section(*this))});
    if (const size_t bytes = config_bytes(config); bytes <= limits::k32s_config_bytes) {
        if (memory::has_block_anywhere(bytes + 1)) {
            put(k32s::Own::CONFIG, {shared(config_section(config))});
        } else {
            blockers.emplace_back(text::statuses::no_memory_now.text);
        }
    }
    std::string pod_text = pod_section(pod, record.container);
    if (pod_text.empty()) {
        blockers.emplace_back(text::statuses::no_memory_now.text);
    } else {
        put(k32s::Own::POD, {shared(std::move(pod_text))});
    }
    if (state != nullptr) {
        std::string content;
        append(content, names::k32s_state_value);
        append(content, state->generation);
        append(content, uint16_t(state->node.size()));
        content += state->node;
        append(content, uint32_t(state->value.size()));
        content += state->value;
        put(k32s::Own::STATE, {shared(std::move(content))});
    }
    if (!blockers.empty()) {
        into.packed.clear();
    }
    return blockers;
}

Error unpack(const wasm::Carried &from, Unpacked &into) {
    for (uint32_t place = 0; place < from.sections(); place++) {
        const auto type = k32s::Own(from.section_type(place));
        Entries entries(as_text(from.section(place)));
        Error error;
        if (type == k32s::Own::CONFIG) {
            error = unpack_config(entries, into.config.emplace());
        } else if (type == k32s::Own::LOG) {
            unpack_log(entries, into);
        } else if (type == k32s::Own::STATE) {
            error = unpack_state(entries, from.section(place).size(), into);
        }
        if (error) {
            return error;
        }
    }
    return {};
}

} // namespace kube32::kubelet
