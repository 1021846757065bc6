// The verbs of the journal. Scripts of commits have one command on each line, keys and values in hexadecimal
// ("-" for none):
//   put KEY REVISION VALUE      delete KEY REVISION      reserve REVISION
//   commit                      boot
// A workload for `powercut` has `geometry SECTORS SECTOR_BYTES PAGE_BYTES`, `mode flash|block`, `seed N`,
// `live N`, `record N`, `block N`, `cutfrom STEP` first; its commits end with `commit`, `restart` (a commit,
// then a boot) or `aside` (a commit that is no step).
#include "verb.hpp"

#include "power_cuts.hpp"
#include "words.hpp"

#include "kube32/formats/crc32.hpp"
#include "kube32/formats/k32l_resolve.hpp"
#include "kube32/generated/limits.hpp"
#include "kube32/platform/files.hpp"
#include "kube32/storage/journal.hpp"

namespace kube32::core {

namespace {

std::string unhex(std::string_view text) {
    const auto digit = [](char c) { return c <= '9' ? c - '0' : (c | 0x20) - 'a' + 10; };
    std::string out;
    for (size_t i = 0; i + 1 < text.size() && text != "-"; i += 2) {
        out.push_back(char(digit(text[i]) << 4 | digit(text[i + 1])));
    }
    return out;
}

std::string hexed(std::string_view raw) {
    static constexpr char digits[] = "0123456789abcdef";
    std::string out;
    for (const char c : raw) {
        out.push_back(digits[uint8_t(c) >> 4]);
        out.push_back(digits[uint8_t(c) & 15]);
    }
    return out.empty() ? "-" : out;
}

// Words of a line, then the rest of the text.
std::vector<std::string_view> take_line(std::string_view &rest) {
    const size_t end = rest.find('\n');
    std::string_view line = rest.substr(0, end);
    rest = end == std::string_view::npos ? std::string_view() : rest.substr(end + 1);
    std::vector<std::string_view> words;
    while (!line.empty()) {
        const size_t space = line.find(' ');
        if (space != 0) {
            words.push_back(line.substr(0, space));
        }
        line = space == std::string_view::npos ? std::string_view() : line.substr(space + 1);
    }
    return words;
}

void say(std::string_view what, uint64_t value) {
    std::string text(what);
    text += " ";
    Field(value).append_to(text);
    platform::print(text + "\n");
}

// Options behind the positional arguments.
struct Options {
    k32l::Geometry geometry{256, k32l::sector_bytes, k32l::page_bytes};
    FlashLogOptions log{0, k32l::stored_bytes(1024, limits::store_value_bytes),
                        limits::journal_revision_block, nullptr};
    MemoryFlash::Mode mode = MemoryFlash::Mode::flash;
    uint64_t seed = 0;
    uint64_t cut = 0;
    std::string_view out;
    bool geometry_given = false;

    bool set(std::string_view name, std::string_view value) {
        if (name == "--sectors" || name == "sectors") {
            geometry.sectors = uint32_t(decimal(value));
            geometry_given = true;
        } else if (name == "--sector-bytes") {
            geometry.sector_bytes = uint32_t(decimal(value));
        } else if (name == "--page-bytes") {
            geometry.page_bytes = uint32_t(decimal(value));
        } else if (name == "--live" || name == "live") {
            log.live_bytes = decimal(value);
        } else if (name == "--record" || name == "record") {
            log.record_bytes = decimal(value);
        } else if (name == "--block" || name == "block") {
            log.revision_block = decimal(value);
        } else if (name == "--seed" || name == "seed") {
            seed = decimal(value);
        } else if (name == "--cut") {
            cut = decimal(value);
        } else if (name == "--out") {
            out = value;
        } else if (name == "--mode" || name == "mode") {
            mode = value == "block" ? MemoryFlash::Mode::block : MemoryFlash::Mode::flash;
        } else {
            return false;
        }
        return true;
    }
};

int bad_use(const char *usage) {
    return fail(std::string("usage: k32core ") + usage, 2);
}

bool read_options(Arguments arguments, Options &options) {
    for (size_t i = 0; i < arguments.size(); i += 2) {
        if (i + 1 == arguments.size() || !options.set(arguments[i], arguments[i + 1])) {
            return false;
        }
    }
    if (options.log.live_bytes == 0) {
        options.log.live_bytes = RingRoom(options.geometry, options.log.record_bytes).capacity;
    }
    return true;
}

// The content of an image, whose size gives the number of sectors where the options do not.
Error read_image(std::string_view path, Options &options, std::vector<uint8_t> &image) {
    auto content = platform::read_file(path);
    if (!content) {
        return content.take_error();
    }
    const uint64_t sector = options.geometry.sector_bytes;
    if (!options.geometry_given && content->size() % sector == 0) {
        options.geometry.sectors = uint32_t(content->size() / sector);
    }
    if (content->size() != options.geometry.size() || content->empty()) {
        std::string text(path);
        text += " has ";
        Field(content->size()).append_to(text);
        text += " bytes, but a journal of ";
        Field(options.geometry.size()).append_to(text);
        return Error(ErrorKind::refused, text + " bytes was expected");
    }
    image = std::move(*content);
    return {};
}

void say_boot(const FlashLog &log) {
    say("boot", log.next_revision());
    for (const std::string &line : log.report().faults) {
        platform::print("fault " + line + "\n");
    }
    for (const std::string &line : log.report().torn) {
        platform::print("torn " + line + "\n");
    }
}

int save(MemoryFlash &flash, std::string_view path) {
    const Error error = platform::write_file(path, flash.image());
    return error ? fail(error.text()) : 0;
}

// Applies commits to an image, which is made when it is not there.
int journal_apply(Arguments arguments) {
    Options options;
    if (arguments.size() < 2 || !read_options(arguments.subspan(2), options)) {
        return bad_use(
            "journal-apply IMAGE SCRIPT [--sectors N] [--live N] [--record N] [--block N] [--cut N]"
            " [--seed N] [--mode flash|block] [--out IMAGE]");
    }
    const auto script = platform::read_file(arguments[1]);
    if (!script) {
        return fail(script.error().text());
    }
    MemoryFlash flash(options.geometry, options.mode, options.seed);
    if (platform::exists(arguments[0])) {
        std::vector<uint8_t> image;
        if (const Error error = read_image(arguments[0], options, image)) {
            return fail(error.text());
        }
        flash = MemoryFlash(options.geometry, options.mode, options.seed);
        std::copy(image.begin(), image.end(), flash.content().begin());
    }
    const std::string_view out = options.out.empty() ? arguments[0] : options.out;
    flash.cut_after(options.cut);
    auto log = FlashLog::open(flash, options.log);
    std::vector<LogWrite> writes;
    uint64_t reserve = 0;
    std::string_view rest = as_text(*script);
    bool begun = false;
    while (!flash.is_off() && log) {
        if (!begun) {
            say_boot(*log);
            begun = true;
        }
        if (rest.empty()) {
            return save(flash, out);
        }
        const auto words = take_line(rest);
        if (words.size() == 4 && words[0] == "put") {
            writes.push_back({unhex(words[1]), unhex(words[3]), decimal(words[2])});
        } else if (words.size() == 3 && words[0] == "delete") {
            writes.push_back({unhex(words[1]), std::nullopt, decimal(words[2])});
        } else if (words.size() == 2 && words[0] == "reserve") {
            reserve = decimal(words[1]);
        } else if (words.size() == 1 && words[0] == "commit") {
            const Error error = log->commit(writes, reserve);
            if (!flash.is_off()) {
                platform::print(error ? "error " + std::string(error.text()) + "\n" : "ok\n");
            }
            writes.clear();
            reserve = 0;
        } else if (words.size() == 1 && words[0] == "boot") {
            log = FlashLog::open(flash, options.log);
            begun = false;
        } else if (!words.empty()) {
            return fail("no such line in the script", 2);
        }
    }
    if (!flash.is_off()) {
        return fail(log.error().text());
    }
    platform::print("cut\n");
    flash.reboot();
    return save(flash, out);
}

// What an image says, without writing to it.
int journal_dump(Arguments arguments) {
    Options options;
    std::vector<uint8_t> image;
    if (arguments.empty() || !read_options(arguments.subspan(1), options)) {
        return bad_use("journal-dump IMAGE [--sectors N] [--sector-bytes N] [--page-bytes N]");
    }
    if (const Error error = read_image(arguments[0], options, image)) {
        return fail(error.text());
    }
    const k32l::Scan scan = k32l::scan(image, options.geometry);
    const k32l::Resolution says = k32l::resolve(scan);
    for (const k32l::KeyIndex::Entry &entry : says.live.between(0, ~uint64_t(0))) {
        const k32l::Record record = scan.image.record(entry.address);
        const k32l::Body body(scan.image, record);
        std::string line = "object " + hexed(body.text(0, record.key_bytes)) + " ";
        Field(record.revision).append_to(line);
        platform::print(line + " " + hexed(body.text(record.key_bytes, body.size())) + "\n");
    }
    say("nextRevision", says.next_revision);
    say("records", scan.offsets.size());
    for (const auto *faults : {&says.faults, &says.torn}) {
        for (const k32l::Fault &fault : *faults) {
            platform::print((faults == &says.faults ? "fault " : "torn ") + scan.line(fault) + "\n");
        }
    }
    return says.faults.empty() ? 0 : 1;
}

bool read_workload(std::string_view rest, Workload &work) {
    Options options;
    WorkStep step;
    while (!rest.empty()) {
        const auto words = take_line(rest);
        if (words.empty()) {
            continue;
        }
        if (words[0] == "geometry" && words.size() == 4) {
            work.geometry = {uint32_t(decimal(words[1])), uint32_t(decimal(words[2])),
                             uint32_t(decimal(words[3]))};
        } else if (words[0] == "cutfrom" && words.size() == 2) {
            work.cut_from = decimal(words[1]);
        } else if (words[0] == "put" && words.size() == 4) {
            step.writes.push_back({unhex(words[1]), unhex(words[3]), decimal(words[2])});
        } else if (words[0] == "delete" && words.size() == 3) {
            step.writes.push_back({unhex(words[1]), std::nullopt, decimal(words[2])});
        } else if (words[0] == "reserve" && words.size() == 2) {
            step.reserve = decimal(words[1]);
        } else if (words[0] == "commit" || words[0] == "restart" || words[0] == "aside") {
            step.restart = words[0] == "restart";
            step.counts = words[0] != "aside";
            work.steps.push_back(std::exchange(step, WorkStep()));
        } else if (words.size() != 2 || !options.set(words[0], words[1])) {
            return false;
        }
    }
    work.mode = options.mode;
    work.seed = options.seed;
    work.options = options.log;
    return work.geometry.sectors != 0;
}

// Any number of workloads, one after the other in one file, each ended by a line `end`.
int power_cut(Arguments arguments) {
    if (arguments.size() != 1) {
        return bad_use("powercut WORKLOADS");
    }
    const auto content = platform::read_file(arguments[0]);
    if (!content) {
        return fail(content.error().text());
    }
    std::string_view rest = as_text(*content);
    uint64_t points = 0;
    for (uint64_t which = 0; !rest.empty(); which++) {
        const size_t end = rest.find("\nend\n");
        const std::string_view part = rest.substr(0, end);
        rest = end == std::string_view::npos ? std::string_view() : rest.substr(end + 5);
        Workload work;
        if (!read_workload(part, work)) {
            return fail("no such line in the workload", 2);
        }
        std::string broken;
        points += cut_everywhere(work, broken);
        if (!broken.empty()) {
            std::string text("workload ");
            Field(work.seed).append_to(text);
            return fail(text + ", " + broken);
        }
    }
    say("points", points);
    return 0;
}

// Opens a copy of the two partitions as a worker does at boot.
int flash_files(Arguments arguments) {
    if (arguments.size() != 2) {
        return bad_use("flash-files JOURNAL MODULES");
    }
    std::optional<MemoryFlash> partitions[2];
    for (size_t i = 0; i < 2; i++) {
        Options options;
        std::vector<uint8_t> image;
        if (const Error error = read_image(arguments[i], options, image)) {
            return fail(error.text());
        }
        std::copy(image.begin(), image.end(),
                  partitions[i].emplace(options.geometry, options.mode, options.seed).content().begin());
    }
    auto log = FlashLog::open(*partitions[0], Journal::options(partitions[0]->geometry()));
    if (!log) {
        return fail(log.error().text());
    }
    const FlashFiles files(*log, *partitions[1]);
    for (const FlashFiles::Found &file : files.below("")) {
        const auto content = files.read(file.path);
        if (!content) {
            return fail(file.path + " is damaged");
        }
        say(file.path, crc32(*content));
    }
    return 0;
}

} // namespace

std::span<const Verb> storage_verbs() {
    static constexpr Verb verbs[] = {
        {"journal-apply", "IMAGE SCRIPT [OPTION VALUE ...]",
         "boots a journal, applies commits, cuts the power when told to", journal_apply},
        {"journal-dump", "IMAGE [OPTION VALUE ...]",
         "prints what a journal holds, without writing; 1 when it is damaged", journal_dump},
        {"flash-files", "JOURNAL MODULES", "prints path and CRC-32 of each file in a board's two partitions",
         flash_files},
        {"powercut", "WORKLOADS", "cuts the power in every operation near the end of workloads", power_cut},
    };
    return verbs;
}

} // namespace kube32::core
