// Moves the objects to the card. Until the internal log says so, its own objects count, and after a power cut
// the copy starts over.
#include "card_journal.hpp"

#include "kube32/base/words.hpp"
#include "kube32/formats/sha256.hpp"
#include "kube32/generated/abi.hpp"
#include "kube32/generated/messages_card.hpp"
#include "kube32/hardware/card.hpp"
#include "kube32/platform/system.hpp"
#include "kube32/storage/journal.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>

namespace kube32::node {

namespace {

// A user creates it to ask for the move.
constexpr char card_store_folder[] = "kube32/store";
constexpr char card_journal_file[] = "kube32/store/journal.img";
// The same random number in both places pairs the card with its board.
constexpr char card_id_file[] = "kube32/store/id";
constexpr char flash_id_file[] = "/store/id";

// The log reads its records in place, and a card cannot be mapped, so the whole file is mirrored in PSRAM.
class CardFlash final : public Flash {
  public:
    explicit CardFlash(hardware::SlotCard &card) : card_(card), path_(card.absolute(card_journal_file)) {
        geometry_.sectors = card_journal_bytes / k32l::sector_bytes;
    }
    ~CardFlash() override {
        if (file_ >= 0) {
            close(file_);
        }
    }

    async::Task<Error> open(async::Loop &loop, bool is_new) {
        if (!mirror_.resize(card_journal_bytes)) {
            co_return Error::of(ErrorKind::memory, text::card::journal_psram);
        }
        file_ = ::open(path_.c_str(), is_new ? O_RDWR | O_CREAT | O_TRUNC : O_RDWR, 0600);
        Error error = checked(file_ >= 0);
        for (uint32_t slot = 0; slot < geometry_.sectors && !error; slot++) {
            errno = EIO; // for a short file
            error = is_new ? erase(slot)
                           : checked(read(file_, &mirror_[slot * k32l::sector_bytes], k32l::sector_bytes) ==
                                     k32l::sector_bytes);
            co_await loop.fair_turn();
        }
        co_return error;
    }

    const k32l::Geometry &geometry() const override { return geometry_; }
    Bytes image() const override { return mirror_; }

    Error erase(uint32_t slot) override {
        std::memset(&mirror_[slot * k32l::sector_bytes], 0xFF, k32l::sector_bytes);
        return write_back(slot * k32l::sector_bytes, k32l::sector_bytes);
    }

    Error program(uint64_t offset, Bytes data) override {
        std::memcpy(&mirror_[size_t(offset)], data.data(), data.size());
        return write_back(size_t(offset), data.size());
    }

    Error sync() override { return checked(fsync(file_) == 0); }

  private:
    Error checked(bool has_succeeded) const {
        return has_succeeded ? Error() : Error(ErrorKind::io, path_ + ": " + std::strerror(errno));
    }

    Error write_back(size_t offset, size_t bytes) {
        if (!card_.is_mounted()) {
            return Error::of(ErrorKind::io, text::card::removed);
        }
        errno = ENOSPC; // for a short write
        return checked(lseek(file_, off_t(offset), SEEK_SET) >= 0 &&
                       write(file_, &mirror_[offset], bytes) == ssize_t(bytes));
    }

    hardware::SlotCard &card_;
    const std::string path_;
    k32l::Geometry geometry_;
    Array<uint8_t> mirror_;
    int file_ = -1;
};

Result<FlashLog> open_log(Flash &flash) {
    return FlashLog::open(flash, Journal::options(flash.geometry()));
}

struct Pairing {
    std::string id;
    bool has_moved = false;
};

// Creates the board's id if it has none. Once the objects have moved, it deletes their old copies.
Error read_pairing(Flash &journal, Flash &modules, Pairing &into) {
    auto log = open_log(journal);
    if (!log) {
        return log.take_error();
    }
    std::vector<LogWrite> deletions;
    while (std::optional<LogWrite> record = log->next_recovered()) {
        if (!record->key.starts_with(file_key_prefix)) {
            deletions.push_back({std::move(record->key), std::nullopt, log->next_revision()});
        }
    }
    FlashFiles files(*log, modules);
    into.has_moved = files.exists(card_journal_mark);
    if (const auto id = files.read(flash_id_file)) {
        into.id = as_text(*id);
        return into.has_moved && !deletions.empty() ? log->commit(deletions) : Error();
    }
    uint8_t random[16];
    platform::random(random);
    into.id = hex(random);
    return files.write(flash_id_file, as_bytes(into.id));
}

async::Task<Error> move_objects(async::Loop &loop, Flash &journal, Flash &modules, Flash &card) {
    auto from = open_log(journal), to = open_log(card);
    if (!from || !to) {
        co_return from ? to.take_error() : from.take_error();
    }
    Error error = to->commit(std::span<const LogWrite>(), std::max(from->reserved(), to->reserved()));
    for (std::optional<LogWrite> record; !error && (record = from->next_recovered());) {
        if (!record->key.starts_with(file_key_prefix)) {
            error = to->commit(std::span<const LogWrite>(&*record, 1));
        }
        co_await loop.fair_turn();
    }
    co_return error ? std::move(error)
                    : FlashFiles(*from, modules).write(card_journal_mark, as_bytes(card_journal_file));
}

async::Task<Error> pair_card(hardware::SlotCard &card, const std::string &id) {
    int32_t result = co_await card.size(card_journal_file);
    if (result >= 0) {
        co_return Error::of(ErrorKind::refused, text::card::journal_foreign,
                            card.absolute(card_journal_file));
    }
    if (result == abi::K32_ERR_NOENT) {
        co_await card.create(card_id_file);
        result = co_await card.write(card_id_file, 0, as_bytes(id));
    }
    co_return result < 0 ? Error::of(ErrorKind::io, text::card::failed, int(result)) : Error();
}

} // namespace

async::Task<Error> open_card_journal(async::Loop &loop, Flash &journal, Flash &modules,
                                     hardware::SlotCard &card, size_t psram_bytes, Machine &machine,
                                     std::unique_ptr<Flash> &into) {
    const int32_t folder = co_await card.size(card_store_folder);
    if (folder != abi::K32_ERR_ISDIR) {
        co_return Error();
    }
    if (psram_bytes < limits::cluster_large_psram_bytes) {
        machine.report(words(text::card::journal_stays, text::card::journal_psram.text));
        co_return Error();
    }
    Pairing board;
    Error error = read_pairing(journal, modules, board);
    std::string card_id;
    co_await card.read(card_id_file, 0, board.id.size(), card_id);
    if (error || (board.has_moved && card_id != board.id)) {
        co_return error;
    }
    if (card_id != board.id) {
        error = co_await pair_card(card, board.id);
    }
    auto flash = std::make_unique<CardFlash>(card);
    if (!error) {
        card.pin();
        error = co_await flash->open(loop, !board.has_moved);
    }
    if (!error && !board.has_moved) {
        error = co_await move_objects(loop, journal, modules, *flash);
    }
    if (!board.has_moved) {
        machine.report(error ? words(text::card::journal_stays, error.text())
                             : words(text::card::journal_moved));
    }
    if (!error) {
        into = std::move(flash);
    }
    co_return board.has_moved ? std::move(error) : Error();
}

} // namespace kube32::node
