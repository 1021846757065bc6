// Programs are ELF files for this machine.
#include "program_slots.hpp"

#include "program_signature.hpp"

#include "kube32/formats/sha256.hpp"
#include "kube32/platform/steady_cluster.hpp"

#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdio>
#include <cstring>

namespace kube32::node {

namespace {

constexpr std::array<uint8_t, 4> elf{0x7F, 'E', 'L', 'F'};
constexpr size_t width_at = 4; // 32 or 64 bits
constexpr size_t machine_at = 18;
constexpr uint8_t chip_magic = 0xE9;

struct Processor {
    uint16_t number;
    std::string_view name;
};
constexpr std::array<Processor, 6> machines{
    {{3, "i386"}, {40, "arm"}, {62, "x86_64"}, {94, "Xtensa"}, {183, "aarch64"}, {243, "RISC-V"}}};

// What pods may have to be saved in before the restart, on the same disk: never more than this process holds.
uint64_t states_bytes() {
    unsigned long long all = 0;
    unsigned long long resident = 0;
    unsigned long long of_files = 0;
    if (std::FILE *file = std::fopen("/proc/self/statm", "r")) {
        const int found = std::fscanf(file, "%llu %llu %llu", &all, &resident, &of_files);
        std::fclose(file);
        if (found == 3 && resident > of_files) {
            return (resident - of_files) * uint64_t(sysconf(_SC_PAGESIZE));
        }
    }
    return 0;
}

} // namespace

uint64_t ProgramSlots::room() const {
    struct statvfs disk{};
    const std::string folder = loader_.folder().substr(0, loader_.folder().rfind('/'));
    if (statvfs(folder.c_str(), &disk) != 0) {
        return 0;
    }
    const uint64_t free = uint64_t(disk.f_bavail) * disk.f_frsize;
    const uint64_t states = states_bytes();
    return free > states ? free - states : 1; // 0 would say that there is no slot
}

// Hashing the whole program is most of the work of a start. A steady cluster installs no update, so its
// digest only has to name the code cache, and covers the headers with the linker's build ID.
std::string ProgramSlots::sha256() const {
    constexpr size_t headers_bytes = 4096;
    const platform::KeptFile program{own_program()};
    const Bytes content = program.content();
    Sha256 hash;
    hash.update(platform::is_cluster_steady ? content.first(std::min(content.size(), headers_bytes))
                                            : content);
    const auto digest = hash.finish();
    return digest ? hex(*digest) : std::string();
}

std::string ProgramSlots::signing_key() const {
    return signing_key_of(platform::KeptFile(own_program()).content());
}

bool ProgramSlots::fits(Bytes head, std::string &is_for) const {
    if (!head.empty() && head[0] == chip_magic) {
        is_for = "a chip";
        return false;
    }
    if (head.size() < machine_at + 2 || !std::equal(elf.begin(), elf.end(), head.begin())) {
        return false;
    }
    const platform::KeptFile program{own_program()};
    const Bytes own = program.content();
    const auto machine = load_le<uint16_t>(head.data() + machine_at);
    if (own.size() > machine_at + 2 && own[width_at] == head[width_at] &&
        load_le<uint16_t>(own.data() + machine_at) == machine) {
        return true;
    }
    is_for = "another machine";
    for (const Processor &known : machines) {
        is_for = known.number == machine ? known.name : std::string_view(is_for);
    }
    return false;
}

Error ProgramSlots::open() {
    file_.emplace(path() + ".part");
    return {};
}

Error ProgramSlots::close() {
    Error error = file_->keep(path());
    file_.reset();
    if (const std::string key = signing_key(); !error && !key.empty()) {
        error = verify_program(platform::KeptFile(path()).content(), key);
        if (error) {
            platform::remove_file(path());
        }
    }
    if (!error && chmod(path().c_str(), 0700) != 0) {
        error = Error(ErrorKind::io, path() + ": " + std::strerror(errno));
    }
    return error;
}

Error ProgramSlots::choose() {
    return loader_.choose({other(), Start::State::fresh, running()});
}

Error ProgramSlots::confirm() {
    return loader_.choose({running(), Start::State::good, Start::installed});
}

void ProgramSlots::give_up() {
    // The start that follows finds the trial without an end, and takes the program before.
}

} // namespace kube32::node
