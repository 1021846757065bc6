// Assembles the seam; the temperature sensor, and the task `k32_slow`.
#include "hardware.hpp"

#include "drivers.hpp"
#include "flash_storage.hpp"
#include "tasks.hpp"

#include "node/peripherals.hpp"

#include "kube32/generated/board.hpp"
#include "kube32/generated/layouts.hpp"
#include "kube32/hardware/card.hpp"
#include "kube32/hardware/slow_calls.hpp"

#include <esp_attr.h>
#include <esp_system.h>
#include <esp_timer.h>
#include <freertos/FreeRTOS.h>
#include <freertos/semphr.h>
#include <freertos/task.h>
#include <soc/soc_caps.h>

#if SOC_TEMP_SENSOR_SUPPORTED
#include <driver/temperature_sensor.h>
#endif

namespace kube32::board {

namespace {

class ChipThermometer final : public hardware::Thermometer {
  public:
    std::optional<int32_t> milli_degrees() override {
#if SOC_TEMP_SENSOR_SUPPORTED
        if (is_emulated) { // QEMU has no such sensor, and the driver would wait forever for its result
            return std::nullopt;
        }
        static temperature_sensor_handle_t sensor = nullptr;
        temperature_sensor_config_t config{};
        config.range_min = -10; // the most exact range; the driver leaves it when it must
        config.range_max = 80;
        config.clk_src = TEMPERATURE_SENSOR_CLK_SRC_DEFAULT;
        if (sensor == nullptr && temperature_sensor_install(&config, &sensor) == ESP_OK) {
            temperature_sensor_enable(sensor);
        }
        if (float celsius = 0; temperature_sensor_get_celsius(sensor, &celsius) == ESP_OK) {
            return int32_t(celsius * 1000);
        }
#endif
        return std::nullopt;
    }
};

class SlowTask final : public hardware::SlowCalls {
  public:
    using SlowCalls::SlowCalls;

    void run_next() {
        xSemaphoreTake(wake_, portMAX_DELAY);
        job_->work();
        loop_.post(std::move(done_));
    }

  private:
    struct Done final : async::Message {
        explicit Done(SlowTask &of) : task(of) {}
        void arrive() override { task.finished(); }
        SlowTask &task;
    };

    void start(hardware::SlowJob &job) override {
        job_ = &job;
        done_ = std::make_unique<Done>(*this);
        xSemaphoreGive(wake_);
    }

    const SemaphoreHandle_t wake_ = xSemaphoreCreateBinary();
    hardware::SlowJob *job_ = nullptr;
    std::unique_ptr<async::Message> done_;
};

TaskHandle_t slow_task;
const hardware::Board *started_hardware;

void serve_slow_calls(void *task) {
    slow_task = xTaskGetCurrentTaskHandle();
    while (true) {
        static_cast<SlowTask *>(task)->run_next();
    }
}

// ESP-IDF's timer task runs on the other core than the node's, and above all other tasks but the radio's.
[[maybe_unused]] void enforce_timeouts(hardware::Board &started) {
    esp_timer_create_args_t arguments{};
    arguments.callback = [](void *of) { static_cast<hardware::Board *>(of)->enforce_timeouts(); };
    arguments.arg = &started;
    arguments.skip_unhandled_events = true;
    esp_timer_handle_t timer = nullptr;
    if (esp_timer_create(&arguments, &timer) != ESP_OK ||
        esp_timer_start_periodic(timer, 1000 * hardware::timeout_poll_ms) != ESP_OK) {
        esp_system_abort("cannot start the timer of the outputs");
    }
}

} // namespace

extern "C" void *__real_heap_caps_aligned_alloc(size_t alignment, size_t size, uint32_t caps);

// ESP-IDF's SPI driver allocates a DMA buffer of up to 516 bytes in every SD command, and reads from a null
// pointer if that fails. So `k32_slow` waits for memory; a failure makes the node release part of its
// reserve.
extern "C" IRAM_ATTR void *__wrap_heap_caps_aligned_alloc(size_t alignment, size_t size, uint32_t caps) {
    constexpr uint32_t retry_ms = 20;
    while (true) {
        void *block = __real_heap_caps_aligned_alloc(alignment, size, caps);
        if (block != nullptr || size == 0 || slow_task == nullptr ||
            xTaskGetCurrentTaskHandle() != slow_task) {
            return block;
        }
        vTaskDelay(pdMS_TO_TICKS(retry_ms));
    }
}

void release_pins() {
    if constexpr (has_pins) {
        for (const hardware::Layout &layout : hardware::layouts) {
            disable_outputs(layout.free);
            constexpr uint32_t uart0_tx = 43; // its pad bypasses the GPIO matrix until it is configured
            if (hardware::contains(layout.free, uart0_tx)) {
                pin_driver().set_mode(uart0_tx, hardware::PinMode::input);
            }
        }
    }
}

hardware::Board &start_hardware(async::Loop &loop, node::Machine &machine, node::Commands &commands) {
    static ChipThermometer thermometer;
    hardware::Seam seam{&thermometer};
    const hardware::Layout *layout = &node::stored_layout(machine);
    if constexpr (has_pins) {
        seam = {&thermometer, &pin_driver(), &i2c_driver(), &uart_driver(), &pulse_driver()};
        seam.line = &line_driver();
        layout = &hardware::detect_variant(*layout, *seam.pins);
        seam.spi = &spi_driver(*layout);
        seam.strip = &strip_driver();
        seam.edges = &edge_driver();
    }
    if constexpr (has_display) {
        seam.panel = &panel_driver();
    }
    if constexpr (has_speaker) {
        seam.samples = &audio_driver();
    }
    if (!layout->name.empty()) {
        auto *task = new SlowTask(loop);
        start_task({"k32_slow", slow_stack_bytes, 5, 0, false}, serve_slow_calls, task);
        seam.slow = task;
    }
    auto *made = new hardware::Board(loop, *layout, seam,
                                     [&machine, &commands] { return node::node_status(machine, commands); });
    commands.note_hardware(made);
    started_hardware = made;
    if constexpr (has_pins) {
        enforce_timeouts(*made);
    }
    return *made;
}

bool hardware_tolerates_pause(uint32_t ms) {
    return started_hardware == nullptr || started_hardware->tolerates_pause(ms);
}

hardware::Card *start_card([[maybe_unused]] async::Loop &loop, [[maybe_unused]] hardware::Board &started) {
    if constexpr (has_sd) {
        if (started.layout().sd.spi >= 0) {
            return new hardware::SlotCard(loop, *started.seam().slow, card_driver(started.layout()));
        }
    }
    if constexpr (has_flash_storage) {
        return open_flash_storage(loop);
    }
    return nullptr;
}

} // namespace kube32::board
