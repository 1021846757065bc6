// The node's state on its display. hardware/status_screen.py has the same layout.
#include "drivers.hpp"

#include "kube32/base/memory.hpp"
#include "kube32/base/words.hpp"
#include "kube32/formats/crc32.hpp"
#include "kube32/generated/messages_hardware.hpp"
#include "kube32/generated/names.hpp"

namespace kube32::hardware {

namespace {

constexpr uint32_t refresh_ms = 1000;
constexpr size_t most_rows = 240 / cell_height;

struct Page {
    size_t columns;
    std::string cells{};  // row after row
    size_t state_end = 0; // the row after those that tell the state
    bool is_ready = false;

    void add(std::string_view left, std::string_view right = {}) {
        right = right.substr(0, columns - 2);
        left = left.substr(0, columns - right.size() - !right.empty());
        cells.append(left).append(columns - left.size() - right.size(), ' ').append(right);
    }
    void add_wrapped(std::string_view text) {
        while (!text.empty()) {
            const size_t space = text.size() <= columns ? text.size() : text.rfind(' ', columns);
            add(text.substr(0, space));
            text.remove_prefix(space == text.npos ? columns : std::min(space + 1, text.size()));
        }
    }
};

Page status_page(Drivers &drivers) {
    const NodeStatus status = drivers.status();
    Page page{size_t(drivers.display.width()) / cell_width};
    page.is_ready = status.problem.empty();
    page.add(status.name, names::version);
    page.add_wrapped(page.is_ready ? words(text::hardware::ready)
                                   : words(text::hardware::not_ready, status.problem));
    page.state_end = page.cells.size() / page.columns;
    page.add_wrapped(status.network);
    const std::optional<int32_t> battery = drivers.battery_percent();
    page.add(status.free_bytes == 0 ? "" : words(text::hardware::free_memory, status.free_bytes / 1024),
             battery ? words(text::hardware::battery, *battery) : "");
    page.add("");
    for (const auto &[name, state] : status.pods) {
        page.add(name, state);
    }
    if (status.pods.empty()) {
        page.add(text::hardware::no_pods.text);
    }
    return page;
}

// `shown` has a checksum of each row.
async::Task<void> draw_changed_rows(Drivers &drivers, std::span<uint32_t> shown) {
    const Page page = status_page(drivers);
    for (size_t row = 0; row < shown.size(); row++) {
        const std::string_view line =
            std::string_view(page.cells)
                .substr(std::min(row * page.columns, page.cells.size()), page.columns);
        const uint32_t color = row == 0 || row >= page.state_end ? text_color
                               : page.is_ready                   ? ready_color
                                                                 : not_ready_color;
        const uint32_t checksum = crc32(as_bytes(line), color);
        if (checksum != shown[row]) {
            Drawing drawing =
                Drawing::text(0, int32_t(row * cell_height), line, color, row == 0 ? title_color : 0);
            drawing.width = int32_t(page.columns * cell_width);
            const int32_t error = co_await drivers.display.draw(drawing);
            shown[row] = error == 0 ? checksum : 0;
            drivers.note_change();
        }
    }
}

} // namespace

async::Task<void> show_status_screen(Drivers &drivers) {
    std::array<uint32_t, most_rows> shown{};
    co_await drivers.loop.turn_of_others(); // this may start while the kubelet is being destroyed
    co_await drivers.display.clear();
    while (true) {
        if (memory::has_room(memory::Work::keeps, 0)) {
            co_await draw_changed_rows(
                drivers, std::span(shown).first(size_t(drivers.display.height()) / cell_height));
        }
        co_await drivers.loop.sleep(refresh_ms);
    }
}

} // namespace kube32::hardware
