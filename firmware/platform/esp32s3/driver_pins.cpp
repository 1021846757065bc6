// GPIO with its edge interrupts, LEDC and ADC1.
#include "drivers.hpp"
#include "poll.hpp"

#include "kube32/hardware/signal_seam.hpp"

#include <driver/gpio.h>
#include <driver/ledc.h>
#include <esp_adc/adc_cali_scheme.h>
#include <esp_adc/adc_oneshot.h>
#include <esp_attr.h>
#include <esp_heap_caps.h>
#include <esp_intr_alloc.h>
#include <esp_private/esp_gpio_reserve.h>
#include <esp_rom_sys.h>
#include <esp_timer.h>
#include <freertos/FreeRTOS.h>
#include <hal/gpio_ll.h>
#include <soc/gpio_reg.h>

#include <algorithm>
#include <atomic>

namespace kube32::board {

namespace {

using hardware::PinMode;

constexpr uint32_t apb_hz = 80000000;
constexpr uint32_t most_duty_bits = 13; // with all 14, a duty of 100 % overflows the counter

// A duty that is neither 0 nor full keeps both of its levels, so that a dim light is never dark.
constexpr uint32_t counts_of(uint32_t duty, uint32_t bits) {
    const uint32_t counts = ((duty << bits) + hardware::pwm_max_duty / 2) / hardware::pwm_max_duty;
    const bool is_constant = duty == 0 || duty == hardware::pwm_max_duty;
    return is_constant ? counts : std::clamp<uint32_t>(counts, 1, (1U << bits) - 1);
}
// A light at 1% and 100 kHz, active high and active low; and the two constant levels.
static_assert(counts_of(6, 9) == 1 && counts_of(hardware::pwm_max_duty - 6, 9) == 511);
static_assert(counts_of(0, 9) == 0 && counts_of(hardware::pwm_max_duty, 9) == 512);

// Pulses are counted in an interrupt, because PCNT records no times and filters only up to 13 us. The handler
// is in IRAM and its data are static, so that it also runs while flash is written or erased.
struct CountedPin {
    hardware::PulseCounter counter;
    uint32_t pin = 0;
};
std::array<CountedPin, hardware::counter_units> counted_pins;
portMUX_TYPE counter_lock = portMUX_INITIALIZER_UNLOCKED;

IRAM_ATTR void wake_pods() {
    if (interrupt_loop(interrupts::input)) {
        portYIELD_FROM_ISR();
    }
}

IRAM_ATTR void on_edge(void *argument) {
    auto &counted = *static_cast<CountedPin *>(argument);
    portENTER_CRITICAL_ISR(&counter_lock);
    if (!counted.counter.see(gpio_ll_get_level(&GPIO, counted.pin) != 0, uint64_t(esp_timer_get_time()))) {
        gpio_ll_intr_disable(&GPIO, counted.pin);
    }
    portEXIT_CRITICAL_ISR(&counter_lock);
}

IRAM_ATTR void on_debounced_edge(void *argument) {
    on_edge(argument);
    wake_pods();
}

IRAM_ATTR void on_watched_edge(void *argument) {
    const auto &watch = *static_cast<const hardware::EdgeQueue::Watch *>(argument);
    const uint32_t low = REG_READ(GPIO_IN_REG), high = REG_READ(GPIO_IN1_REG);
    if (!watch.record(uint32_t(esp_timer_get_time()), low, high)) {
        gpio_ll_intr_disable(&GPIO, watch.pin);
    }
    wake_pods();
}

// An HX711 powers down if its clock stays high for 60 us. In IRAM, a cache miss cannot stretch the pulse
// either.
[[gnu::noinline]] IRAM_ATTR void send_clock_pulse(uint32_t pin) {
    portENTER_CRITICAL(&counter_lock);
    gpio_ll_set_level(&GPIO, pin, 1);
    esp_rom_delay_us(1);
    gpio_ll_set_level(&GPIO, pin, 0);
    portEXIT_CRITICAL(&counter_lock);
}

// The handlers run on the core of the node's task, so none is running while that task removes it.
int32_t add_handler(uint32_t pin, gpio_int_type_t type, void (*handler)(void *), void *argument) {
    static bool has_service = false;
    has_service = has_service || gpio_install_isr_service(ESP_INTR_FLAG_IRAM) == ESP_OK;
    if (!has_service) {
        return abi::K32_ERR_NOMEM;
    }
    gpio_set_intr_type(gpio_num_t(pin), type);
    return abi_error(gpio_isr_handler_add(gpio_num_t(pin), handler, argument));
}

class EdgeDriver final : public hardware::EdgeInputs {
  public:
    void *allocate(size_t bytes) override {
        return heap_caps_malloc(bytes, MALLOC_CAP_INTERNAL | MALLOC_CAP_8BIT);
    }
    int32_t watch(hardware::EdgeQueue::Watch &watch) override {
        static_assert(int(GPIO_INTR_POSEDGE) == abi::K32_EDGE_RISING &&
                      int(GPIO_INTR_NEGEDGE) == abi::K32_EDGE_FALLING);
        return add_handler(watch.pin, gpio_int_type_t(watch.edges), on_watched_edge, &watch);
    }
};

class PinDriver final : public hardware::Pins {
  public:
    // Not gpio_reset_pin, whose pull-up can switch a load. An output reads 0 unless it is an input too.
    void set_mode(uint32_t pin, PinMode mode) override {
        gpio_config_t config{};
        config.pin_bit_mask = hardware::bit(pin);
        config.mode = mode == PinMode::output ? GPIO_MODE_INPUT_OUTPUT : GPIO_MODE_INPUT;
        config.pull_up_en = gpio_pullup_t(mode == PinMode::pull_up);
        config.pull_down_en = gpio_pulldown_t(mode == PinMode::pull_down);
        gpio_config(&config);
    }
    void set_pull(uint32_t pin, PinMode mode) override {
        gpio_set_pull_mode(gpio_num_t(pin), mode == PinMode::pull_up     ? GPIO_PULLUP_ONLY
                                            : mode == PinMode::pull_down ? GPIO_PULLDOWN_ONLY
                                                                         : GPIO_FLOATING);
    }
    void set_grounded(uint32_t pin, bool is_grounded) override {
        gpio_set_level(gpio_num_t(pin), 0);
        gpio_set_direction(gpio_num_t(pin), is_grounded ? GPIO_MODE_INPUT_OUTPUT : GPIO_MODE_INPUT);
    }
    void write(uint32_t pin, bool level) override { gpio_set_level(gpio_num_t(pin), level); }
    bool read(uint32_t pin) override { return gpio_get_level(gpio_num_t(pin)) != 0; }
    void delay_us(uint32_t us) override { esp_rom_delay_us(us); }
    int32_t shift_in(uint32_t clock, uint32_t data, uint32_t bits, bool when_low) override {
        if (when_low && read(data)) {
            return abi::K32_ERR_AGAIN;
        }
        int32_t value = 0;
        for (uint32_t i = 0; i < bits; i++) {
            send_clock_pulse(clock);
            esp_rom_delay_us(1);
            value = value << 1 | int32_t(read(data));
        }
        return value;
    }

    int32_t set_pwm(uint32_t output, uint32_t timer, uint32_t pin, uint32_t hz, uint32_t duty) override {
        const uint32_t bits = std::min(most_duty_bits, ledc_find_suitable_duty_resolution(apb_hz, hz));
        ledc_channel_config_t channel{};
        channel.gpio_num = int(pin);
        channel.speed_mode = LEDC_LOW_SPEED_MODE;
        channel.channel = ledc_channel_t(output);
        channel.timer_sel = ledc_timer_t(timer);
        channel.duty = counts_of(duty, bits);
        esp_err_t error = ESP_OK;
        if (hz != timer_hz_[timer]) { // this restarts the period, which a servo would notice
            ledc_timer_config_t config{};
            config.speed_mode = channel.speed_mode;
            config.duty_resolution = ledc_timer_bit_t(bits);
            config.timer_num = channel.timer_sel;
            config.freq_hz = hz;
            config.clk_cfg = LEDC_USE_APB_CLK;
            error = ledc_timer_config(&config);
            timer_hz_[timer] = error == ESP_OK ? hz : 0;
        }
        if (error == ESP_OK && pwm_pins_[output] == 0) {
            error = ledc_channel_config(&channel);
        } else if (error == ESP_OK) {
            ledc_set_duty(channel.speed_mode, channel.channel, channel.duty);
            if (timer != pwm_timers_[output]) {
                ledc_bind_channel_timer(channel.speed_mode, channel.channel, channel.timer_sel);
            }
            error = ledc_update_duty(channel.speed_mode, channel.channel);
        }
        if (error == ESP_OK) {
            pwm_timers_[output] = uint8_t(timer);
            pwm_pins_[output] = pin + 1;
        }
        return abi_error(error);
    }
    void stop_pwm(uint32_t output, uint32_t pin) override {
        ledc_stop(LEDC_LOW_SPEED_MODE, ledc_channel_t(output), 0);
        esp_gpio_revoke(hardware::bit(pin)); // LEDC never ends its reservation
        pwm_pins_[output] = 0;
    }
    void force(uint32_t pin, bool level) override {
        gpio_set_level(gpio_num_t(pin), level);
        for (uint32_t output = 0; output < hardware::pwm_outputs; output++) {
            if (pwm_pins_[output] == pin + 1) {
                ledc_stop(LEDC_LOW_SPEED_MODE, ledc_channel_t(output), level);
            }
        }
    }

    int32_t open_counter(uint32_t unit, uint32_t pin, bool active, uint32_t min_us) override {
        portENTER_CRITICAL(&counter_lock);
        counted_pins[unit] = {{active, min_us, gpio_ll_get_level(&GPIO, pin) != 0}, pin};
        portEXIT_CRITICAL(&counter_lock);
        const auto handler = unit < hardware::pulse_counters ? on_edge : on_debounced_edge;
        return add_handler(pin, GPIO_INTR_ANYEDGE, handler, &counted_pins[unit]);
    }
    void close_counter(uint32_t pin) override { gpio_isr_handler_remove(gpio_num_t(pin)); }
    hardware::PulseCount poll_counter(uint32_t unit, uint32_t pin) override {
        portENTER_CRITICAL(&counter_lock);
        const hardware::PulseCount found = counted_pins[unit].counter.poll(gpio_ll_get_level(&GPIO, pin) != 0,
                                                                           uint64_t(esp_timer_get_time()));
        portEXIT_CRITICAL(&counter_lock);
        if (found.count < 0) { // only then, because this also clears a pending edge
            gpio_intr_enable(gpio_num_t(pin));
        }
        return found;
    }

    int32_t open_adc(uint32_t channel) override {
        adc_oneshot_unit_init_cfg_t unit{};
        unit.unit_id = ADC_UNIT_1;
        const esp_err_t error = adc_ != nullptr ? ESP_OK : adc_oneshot_new_unit(&unit, &adc_);
        const adc_oneshot_chan_cfg_t config{ADC_ATTEN_DB_12, ADC_BITWIDTH_12};
        return abi_error(error != ESP_OK ? error
                                         : adc_oneshot_config_channel(adc_, adc_channel_t(channel), &config));
    }
    int32_t read_adc(uint32_t channel) override {
        int raw = 0;
        const esp_err_t error =
            adc_ == nullptr ? ESP_FAIL : adc_oneshot_read(adc_, adc_channel_t(channel), &raw);
        return error == ESP_OK ? raw : abi_error(error);
    }
    int32_t read_millivolts(uint32_t channel) override {
        if (!std::exchange(has_tried_calibration_, true)) { // fails on chips without the eFuses
            adc_cali_curve_fitting_config_t config{};
            config.unit_id = ADC_UNIT_1;
            config.chan = adc_channel_t(channel);
            config.atten = ADC_ATTEN_DB_12;
            config.bitwidth = ADC_BITWIDTH_12;
            adc_cali_create_scheme_curve_fitting(&config, &calibration_);
        }
        const int32_t raw = read_adc(channel);
        int millivolts = raw * int(hardware::adc_full_scale_mv) / int(hardware::adc_max);
        if (raw >= 0 && calibration_ != nullptr) {
            adc_cali_raw_to_voltage(calibration_, raw, &millivolts);
        }
        return raw < 0 ? raw : millivolts;
    }

  private:
    std::array<uint32_t, hardware::pwm_timers> timer_hz_{};
    std::array<uint8_t, hardware::pwm_outputs> pwm_timers_{};
    std::array<std::atomic<uint32_t>, hardware::pwm_outputs> pwm_pins_{}; // the pin plus 1, or 0
    adc_oneshot_unit_handle_t adc_ = nullptr;
    adc_cali_handle_t calibration_ = nullptr;
    bool has_tried_calibration_ = false;
};

} // namespace

// Not gpio_output_disable, which also takes a pin away from the PSRAM or the console.
void disable_outputs(hardware::Bits pins) {
    for (uint32_t pin = 0; pin < hardware::pin_count; pin++) {
        if (hardware::contains(pins, pin)) {
            gpio_ll_output_disable(&GPIO, pin);
            gpio_ll_set_output_enable_ctrl(&GPIO, uint8_t(pin), false, false); // or PWM would keep driving it
        }
    }
}

hardware::EdgeInputs &edge_driver() {
    static EdgeDriver driver;
    return driver;
}

hardware::Pins &pin_driver() {
    static PinDriver driver;
    return driver;
}

} // namespace kube32::board
