// Recovery at boot, and the figures of the store under kube32-sim's names.
#include "control_plane_storage.hpp"

#include "kube32/json/value.hpp"

namespace kube32::node {

namespace {

// A shorter uptime says nothing about years.
constexpr uint64_t projection_after_s = 600;
constexpr uint64_t year_s = 31557600;

} // namespace

Result<std::unique_ptr<ControlPlaneStorage>> ControlPlaneStorage::open(Flash &journal, Flash &modules) {
    auto log = FlashLog::open(journal, Journal::options(journal.geometry()));
    if (!log) {
        return log.take_error();
    }
    return std::unique_ptr<ControlPlaneStorage>(new ControlPlaneStorage(std::move(*log), modules));
}

ControlPlaneStorage::ControlPlaneStorage(FlashLog log, Flash &modules)
    : opened_ms_(now_ms()), journal_(std::move(log), *this), store_(&journal_), files_(journal_, modules) {}

uint64_t ControlPlaneStorage::now_ms() {
    return platform::boot_ms();
}

kubelet::Facts ControlPlaneStorage::facts() const {
    const FlashLog &log = journal_.log();
    const uint64_t sectors = log.geometry().sectors;
    const uint64_t uptime_s = (platform::boot_ms() - opened_ms_) / 1000;
    Value all = make_json("{journal:'flash',liveKeys:$,liveBytes:$,capacityBytes:$,sectors:$,sectorsUsed:$,"
                          "sectorsFree:$,sectorsOpened:$,"
                          "revision:$,reservedRevision:$,pendingKeys:$,programmedBytes:$,uptimeSeconds:$,"
                          "projectedLifeYears:'unknown yet',recoveryFaults:$,failure:$}",
                          log.live_keys(), log.live_bytes(), journal_.capacity(), sectors, log.sectors_used(),
                          sectors - log.sectors_used(), log.opened(), store_.revision(), journal_.reserved(),
                          journal_.pending_keys(), log.programmed_bytes(), uptime_s, journal_.faults().size(),
                          journal_.check_open().text());
    if (uptime_s >= projection_after_s && log.opened() != 0) {
        all.set("projectedLifeYears", sectors * k32l::erase_cycles * uptime_s / log.opened() / year_s);
    }
    kubelet::Facts facts;
    for (const Member &fact : all) {
        facts.emplace_back(fact.key(), fact.str());
    }
    return facts;
}

} // namespace kube32::node
