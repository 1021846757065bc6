// The SPI driver of a board without a free controller, wired to a shift register that holds 0xc4. For each
// mode, prints what it reads while it sends 0x1d 0x72, what the register holds then, the clock's last level
// and its shortest half period in cycles.
#include "platform/esp32s3/drivers.hpp"

#include "kube32/hardware/signal_seam.hpp"

#include <idf.h>

#include <cstdio>

namespace {
constexpr uint32_t sck = 1, mosi = 2;
uint32_t mode, cycles, edge_at, shortest;
uint8_t held;
bool clock_level, data_in, data_out;
} // namespace

uint32_t esp_cpu_get_cycle_count() {
    return ++cycles;
}
uint32_t esp_rom_get_cpu_ticks_per_us() {
    return 240;
}
void esp_rom_gpio_connect_out_signal(uint32_t, uint32_t, bool, bool) {}
int gpio_ll_get_level(gpio_dev_t *, uint32_t) {
    return int(data_out);
}
void gpio_ll_set_level(gpio_dev_t *, uint32_t pin, uint32_t level) {
    if (pin == mosi) {
        data_in = level != 0;
    } else if (clock_level != (level != 0)) {
        clock_level = level != 0;
        shortest = std::min(shortest, cycles - edge_at);
        edge_at = cycles;
        if (clock_level == (mode % 4 == 0 || mode % 4 == 3)) { // those modes sample on a rising edge
            held = uint8_t(held << 1 | int(data_in));
        } else {
            data_out = held >= 0x80;
        }
    }
}

int main() {
    kube32::hardware::Layout layout;
    layout.display.spi = 2;
    layout.sd.spi = 3;
    kube32::hardware::SpiPort &port = kube32::board::spi_driver(layout);
    for (mode = 0; mode < 5; mode++) {
        held = 0xC4;
        clock_level = (mode & 2) != 0;
        data_out = mode % 2 == 0;
        shortest = cycles += 1000;
        const kube32::hardware::SpiBus bus{sck, mosi, 3, uint8_t(mode), 1000000};
        kube32::hardware::SpiPort::Chunk chunk{0x721D};
        port.begin(bus);
        port.exchange(bus, chunk, 2, true);
        port.end(bus);
        std::printf("%02x %02x, %02x, %d, %u\n", chunk[0] & 0xFF, chunk[0] >> 8, held, int(clock_level),
                    shortest);
    }
}
