// Recovery at boot, and the figures of the store under kube32-sim's names.
#include "control_plane_storage.hpp"

#include "card_journal.hpp"

#include "kube32/generated/board.hpp"
#include "kube32/generated/limits.hpp"
#include "kube32/generated/messages_card.hpp"
#include "kube32/hardware/card.hpp"
#include "kube32/json/value.hpp"
#include "kube32/platform/system.hpp"

namespace kube32::node {

namespace {

// A shorter uptime says nothing about years.
constexpr uint64_t projection_after_s = 600;

// Above every revision given out so far, also if an older copy of the journal was restored; 0 without a
// clock.
uint64_t revision_by_the_clock() {
    const uint64_t unix_ms = platform::unix_us() / 1000, least_ms = uint64_t(limits::wall_clock_min_s) * 1000;
    return unix_ms < least_ms ? 0 : (unix_ms - least_ms) * limits::revisions_per_s / 1000;
}
constexpr uint64_t year_s = 31557600;

} // namespace

async::Task<Result<std::unique_ptr<ControlPlaneStorage>>>
ControlPlaneStorage::open([[maybe_unused]] async::Loop &loop, Flash &journal, Flash &modules,
                          [[maybe_unused]] hardware::Card *card, size_t &psram_bytes,
                          [[maybe_unused]] Machine &machine) {
    std::unique_ptr<Flash> on_card;
    if constexpr (board::has_sd) {
        if (card != nullptr && !card->is_flash() && card->is_mounted()) {
            auto &microsd = static_cast<hardware::SlotCard &>(*card);
            Error error =
                co_await open_card_journal(loop, journal, modules, microsd, psram_bytes, machine, on_card);
            if (error) {
                co_return error;
            }
        }
    }
    auto log = FlashLog::open(journal, Journal::options(journal.geometry()));
    std::unique_ptr<FlashLog> files_log;
    if (board::has_sd && log && on_card != nullptr) {
        files_log = std::make_unique<FlashLog>(std::move(*log));
        while (files_log->next_recovered()) { // files are read on demand
        }
        log = FlashLog::open(*on_card, Journal::options(on_card->geometry()));
        psram_bytes -= card_journal_bytes;
    } else if (log && FlashFiles(*log, modules).exists(card_journal_mark)) {
        co_return Error::of(ErrorKind::io, text::card::journal_missing);
    }
    if (!log) {
        co_return log.take_error();
    }
    co_return std::unique_ptr<ControlPlaneStorage>(
        new ControlPlaneStorage(std::move(*log), modules, std::move(on_card), std::move(files_log)));
}

ControlPlaneStorage::ControlPlaneStorage(FlashLog log, Flash &modules, std::unique_ptr<Flash> card,
                                         std::unique_ptr<FlashLog> files_log)
    : opened_ms_(now_ms()), card_(std::move(card)), files_log_(std::move(files_log)),
      journal_(std::move(log), *this, revision_by_the_clock()), store_(&journal_),
      files_(files_log_ != nullptr ? FlashFiles(*files_log_, modules) : FlashFiles(journal_, modules)) {
    store_.set_history_limits(limits::cluster_watch_events, limits::cluster_watch_bytes);
}

uint64_t ControlPlaneStorage::now_ms() {
    return platform::boot_ms();
}

kubelet::Facts ControlPlaneStorage::facts() const {
    const FlashLog &log = journal_.log();
    const uint64_t sectors = log.geometry().sectors;
    const uint64_t uptime_s = (platform::boot_ms() - opened_ms_) / 1000;
    const uint64_t accepted = log.accepted_bytes();
    const uint64_t percent = accepted == 0 ? 0 : 100 * log.programmed_bytes() / accepted;
    Value all = make_json("{journal:'flash',liveKeys:$,liveBytes:$,capacityBytes:$,sectors:$,sectorsUsed:$,"
                          "sectorsFree:$,sectorsOpened:$,"
                          "revision:$,reservedRevision:$,pendingKeys:$,programmedBytes:$,acceptedBytes:$,"
                          "writeAmplification:$,uptimeSeconds:$,"
                          "projectedLifeYears:'unknown yet',recoveryFaults:$,failure:$}",
                          log.live_keys(), log.live_bytes(), journal_.capacity(), sectors, log.sectors_used(),
                          sectors - log.sectors_used(), log.opened(), store_.revision(), journal_.reserved(),
                          journal_.pending_keys(), log.programmed_bytes(), accepted,
                          cat(percent / 100, ".", percent / 10 % 10, percent % 10), uptime_s,
                          journal_.faults().size(), journal_.check_open().text());
    if (card_ != nullptr) {
        all.set("journal", "microSD");
        all.erase("projectedLifeYears"); // a card hides its wear
    } else if (uptime_s >= projection_after_s && log.opened() != 0) {
        all.set("projectedLifeYears", sectors * k32l::erase_cycles * uptime_s / log.opened() / year_s);
    }
    kubelet::Facts facts;
    for (const Member &fact : all) {
        facts.emplace_back(fact.key(), fact.str());
    }
    return facts;
}

} // namespace kube32::node
