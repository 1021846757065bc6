// The part of idf.h that the drivers for pods use.
#pragma once

// --- esp_rom_sys.h
void esp_rom_delay_us(uint32_t us);
uint32_t esp_rom_get_cpu_ticks_per_us();

// --- esp_rom_gpio.h
void esp_rom_gpio_connect_in_signal(uint32_t pin, uint32_t signal, bool is_inverted);
void esp_rom_gpio_connect_out_signal(uint32_t pin, uint32_t signal, bool is_inverted, bool inverts_enable);

// --- soc/gpio_sig_map.h
enum {
    SPI3_CLK_OUT_IDX = 66,
    SPI3_Q_IN_IDX,
    SPI3_D_OUT_IDX,
    RMT_SIG_OUT3_IDX = 84,
    FSPICLK_OUT_IDX = 101,
    FSPIQ_IN_IDX,
    FSPID_OUT_IDX,
    SIG_GPIO_OUT_IDX = 256
};

// --- soc/gpio_reg.h
enum { GPIO_IN_REG, GPIO_IN1_REG };

// --- esp_private/cache_utils.h
void spi_flash_disable_cache(uint32_t core, uint32_t *state);
void spi_flash_restore_cache(uint32_t core, uint32_t state);
void spi_flash_op_lock();
void spi_flash_op_unlock();

// --- esp_private/periph_ctrl.h
#define PERIPH_RCC_ATOMIC()

// --- driver/gpio.h
enum gpio_num_t : int { GPIO_NUM_NC = -1 };
enum gpio_mode_t { GPIO_MODE_INPUT, GPIO_MODE_INPUT_OUTPUT };
enum gpio_pullup_t : int {};
enum gpio_pulldown_t : int {};
struct gpio_config_t {
    uint64_t pin_bit_mask;
    gpio_mode_t mode;
    gpio_pullup_t pull_up_en;
    gpio_pulldown_t pull_down_en;
};
esp_err_t gpio_config(const gpio_config_t *config);
esp_err_t gpio_set_level(gpio_num_t pin, uint32_t level);
esp_err_t gpio_pullup_en(gpio_num_t pin);
enum gpio_pull_mode_t { GPIO_PULLUP_ONLY, GPIO_PULLDOWN_ONLY, GPIO_FLOATING = 3 };
esp_err_t gpio_set_pull_mode(gpio_num_t pin, gpio_pull_mode_t pull);
esp_err_t gpio_set_direction(gpio_num_t pin, gpio_mode_t mode);
int gpio_get_level(gpio_num_t pin);
enum gpio_int_type_t { GPIO_INTR_POSEDGE = 1, GPIO_INTR_NEGEDGE, GPIO_INTR_ANYEDGE };
esp_err_t gpio_set_intr_type(gpio_num_t pin, gpio_int_type_t type);
esp_err_t gpio_intr_enable(gpio_num_t pin);
esp_err_t gpio_install_isr_service(int flags);
esp_err_t gpio_isr_handler_add(gpio_num_t pin, void (*handler)(void *), void *argument);
esp_err_t gpio_isr_handler_remove(gpio_num_t pin);

// --- esp_intr_alloc.h
constexpr int ESP_INTR_FLAG_IRAM = 1 << 10;

// --- hal/gpio_ll.h
extern struct gpio_dev_t GPIO;
int gpio_ll_get_level(gpio_dev_t *registers, uint32_t pin);
void gpio_ll_set_level(gpio_dev_t *registers, uint32_t pin, uint32_t level);
void gpio_ll_intr_disable(gpio_dev_t *registers, uint32_t pin);
void gpio_ll_output_disable(gpio_dev_t *registers, uint32_t pin);
void gpio_ll_set_output_enable_ctrl(gpio_dev_t *registers, uint8_t pin, bool by_peripheral, bool is_inverted);

// --- esp_private/esp_gpio_reserve.h
uint64_t esp_gpio_revoke(uint64_t pins);

// --- driver/ledc.h
enum { LEDC_LOW_SPEED_MODE, LEDC_USE_APB_CLK };
enum ledc_channel_t : int {};
enum ledc_timer_t : int {};
enum ledc_timer_bit_t : int {};
struct ledc_timer_config_t {
    int speed_mode, clk_cfg;
    ledc_timer_bit_t duty_resolution;
    ledc_timer_t timer_num;
    uint32_t freq_hz;
};
struct ledc_channel_config_t {
    int gpio_num, speed_mode;
    ledc_channel_t channel;
    ledc_timer_t timer_sel;
    uint32_t duty;
};
uint32_t ledc_find_suitable_duty_resolution(uint32_t clock_hz, uint32_t hz);
esp_err_t ledc_timer_config(const ledc_timer_config_t *config);
esp_err_t ledc_channel_config(const ledc_channel_config_t *config);
esp_err_t ledc_bind_channel_timer(int mode, ledc_channel_t channel, ledc_timer_t timer);
esp_err_t ledc_set_duty(int mode, ledc_channel_t channel, uint32_t duty);
esp_err_t ledc_update_duty(int mode, ledc_channel_t channel);
esp_err_t ledc_stop(int mode, ledc_channel_t channel, uint32_t level);

// --- esp_adc/adc_oneshot.h
enum { ADC_UNIT_1, ADC_ATTEN_DB_12, ADC_BITWIDTH_12 };
enum adc_channel_t : int {};
using adc_oneshot_unit_handle_t = struct AdcUnit *;
struct adc_oneshot_unit_init_cfg_t {
    int unit_id;
};
struct adc_oneshot_chan_cfg_t {
    int atten, bitwidth;
};
esp_err_t adc_oneshot_new_unit(const adc_oneshot_unit_init_cfg_t *config, adc_oneshot_unit_handle_t *unit);
esp_err_t adc_oneshot_config_channel(adc_oneshot_unit_handle_t unit, adc_channel_t channel,
                                     const adc_oneshot_chan_cfg_t *config);
esp_err_t adc_oneshot_read(adc_oneshot_unit_handle_t unit, adc_channel_t channel, int *raw);

// --- esp_adc/adc_cali_scheme.h
using adc_cali_handle_t = struct AdcCalibration *;
struct adc_cali_curve_fitting_config_t {
    int unit_id, chan, atten, bitwidth;
};
esp_err_t adc_cali_create_scheme_curve_fitting(const adc_cali_curve_fitting_config_t *config,
                                               adc_cali_handle_t *made);
esp_err_t adc_cali_raw_to_voltage(adc_cali_handle_t calibration, int raw, int *millivolts);

// --- driver/temperature_sensor.h
enum { TEMPERATURE_SENSOR_CLK_SRC_DEFAULT };
using temperature_sensor_handle_t = struct TemperatureSensor *;
struct temperature_sensor_config_t {
    int range_min, range_max, clk_src;
};
esp_err_t temperature_sensor_install(const temperature_sensor_config_t *config,
                                     temperature_sensor_handle_t *sensor);
esp_err_t temperature_sensor_enable(temperature_sensor_handle_t sensor);
esp_err_t temperature_sensor_get_celsius(temperature_sensor_handle_t sensor, float *celsius);

// --- driver/i2c_master.h
enum { I2C_CLK_SRC_DEFAULT, I2C_ADDR_BIT_LEN_7 };
using i2c_master_bus_handle_t = struct I2cMaster *;
using i2c_master_dev_handle_t = struct I2cTarget *;
struct i2c_master_bus_config_t {
    int i2c_port, clk_source, glitch_ignore_cnt;
    gpio_num_t sda_io_num, scl_io_num;
    struct {
        bool enable_internal_pullup;
    } flags;
};
struct i2c_device_config_t {
    uint32_t dev_addr_length, scl_speed_hz, scl_wait_us;
};
struct i2c_master_transmit_multi_buffer_info_t {};
esp_err_t i2c_new_master_bus(const i2c_master_bus_config_t *config, i2c_master_bus_handle_t *bus);
esp_err_t i2c_del_master_bus(i2c_master_bus_handle_t bus);
esp_err_t i2c_master_bus_reset(i2c_master_bus_handle_t bus);
esp_err_t i2c_master_probe(i2c_master_bus_handle_t bus, uint16_t address, int ms);
esp_err_t i2c_master_bus_add_device(i2c_master_bus_handle_t bus, const i2c_device_config_t *config,
                                    i2c_master_dev_handle_t *device);
esp_err_t i2c_master_bus_rm_device(i2c_master_dev_handle_t device);
esp_err_t i2c_master_device_change_address(i2c_master_dev_handle_t device, uint16_t address, int ms);
esp_err_t i2c_master_transmit(i2c_master_dev_handle_t device, const uint8_t *out, size_t size, int ms);
esp_err_t i2c_master_multi_buffer_transmit(i2c_master_dev_handle_t device,
                                           i2c_master_transmit_multi_buffer_info_t *buffers, size_t count,
                                           int ms);
esp_err_t i2c_master_receive(i2c_master_dev_handle_t device, uint8_t *in, size_t size, int ms);
esp_err_t i2c_master_transmit_receive(i2c_master_dev_handle_t device, const uint8_t *out, size_t out_size,
                                      uint8_t *in, size_t in_size, int ms);

// --- driver/uart.h
enum { UART_PIN_NO_CHANGE = -1, UART_SCLK_DEFAULT };
enum uart_word_length_t { UART_DATA_8_BITS = 3 };
enum uart_parity_t { UART_PARITY_DISABLE, UART_PARITY_EVEN = 2, UART_PARITY_ODD };
enum uart_stop_bits_t { UART_STOP_BITS_1 = 1, UART_STOP_BITS_2 = 3 };
enum uart_signal_inv_t { UART_SIGNAL_RXD_INV = 4, UART_SIGNAL_TXD_INV = 32 };
enum uart_mode_t { UART_MODE_UART, UART_MODE_RS485_HALF_DUPLEX };
struct uart_config_t {
    int baud_rate;
    uart_word_length_t data_bits;
    uart_parity_t parity;
    uart_stop_bits_t stop_bits;
    int source_clk;
};
esp_err_t uart_disable_intr_mask(uart_port_t port, uint32_t mask);
esp_err_t uart_set_rx_full_threshold(uart_port_t port, int bytes);
esp_err_t uart_set_line_inverse(uart_port_t port, uint32_t mask);
esp_err_t uart_set_mode(uart_port_t port, uart_mode_t mode);
esp_err_t uart_param_config(uart_port_t port, const uart_config_t *config);
esp_err_t uart_set_pin(uart_port_t port, int tx, int rx, int rts, int cts);
esp_err_t uart_driver_delete(uart_port_t port);
esp_err_t uart_wait_tx_done(uart_port_t port, TickType_t ticks);
esp_err_t uart_get_buffered_data_len(uart_port_t port, size_t *size);
int uart_tx_chars(uart_port_t port, const char *data, uint32_t size);

// --- driver/uart_select.h
enum uart_select_notif_t { UART_SELECT_READ_NOTIF, UART_SELECT_WRITE_NOTIF, UART_SELECT_ERROR_NOTIF };
void uart_set_select_notif_callback(uart_port_t port,
                                    void (*)(uart_port_t, uart_select_notif_t, BaseType_t *));

// --- soc/soc_caps.h
#define SOC_UART_NUM 3
#define SOC_TEMP_SENSOR_SUPPORTED 1
#define SOC_RMT_MEM_WORDS_PER_CHANNEL 48

// --- driver/rmt_tx.h
enum { RMT_CLK_SRC_DEFAULT };
using rmt_channel_handle_t = struct RmtChannel *;
using rmt_encoder_handle_t = struct RmtEncoder *;
struct rmt_tx_done_event_data_t;
struct rmt_copy_encoder_config_t {};
struct rmt_tx_channel_config_t {
    gpio_num_t gpio_num;
    uint32_t clk_src, resolution_hz, mem_block_symbols, trans_queue_depth;
    struct {
        bool io_od_mode, init_level, with_dma;
    } flags;
};
struct rmt_carrier_config_t {
    uint32_t frequency_hz;
    float duty_cycle;
};
struct rmt_tx_event_callbacks_t {
    bool (*on_trans_done)(rmt_channel_handle_t, const rmt_tx_done_event_data_t *, void *);
};
struct rmt_transmit_config_t {
    struct {
        bool eot_level, queue_nonblocking;
    } flags;
};
esp_err_t rmt_new_tx_channel(const rmt_tx_channel_config_t *config, rmt_channel_handle_t *channel);
esp_err_t rmt_new_copy_encoder(const rmt_copy_encoder_config_t *config, rmt_encoder_handle_t *encoder);
struct rmt_symbol_word_t {
    uint32_t val;
};
struct rmt_simple_encoder_config_t {
    size_t (*callback)(const void *, size_t, size_t, size_t, rmt_symbol_word_t *, bool *, void *);
    void *arg;
    size_t min_chunk_size;
};
esp_err_t rmt_new_simple_encoder(const rmt_simple_encoder_config_t *config, rmt_encoder_handle_t *encoder);
esp_err_t rmt_tx_wait_all_done(rmt_channel_handle_t channel, int ms);
esp_err_t rmt_apply_carrier(rmt_channel_handle_t channel, const rmt_carrier_config_t *config);
esp_err_t rmt_tx_register_event_callbacks(rmt_channel_handle_t channel,
                                          const rmt_tx_event_callbacks_t *callbacks, void *context);
esp_err_t rmt_enable(rmt_channel_handle_t channel);
esp_err_t rmt_disable(rmt_channel_handle_t channel);
esp_err_t rmt_del_channel(rmt_channel_handle_t channel);
esp_err_t rmt_del_encoder(rmt_encoder_handle_t encoder);
esp_err_t rmt_transmit(rmt_channel_handle_t channel, rmt_encoder_handle_t encoder, const void *data,
                       size_t size, const rmt_transmit_config_t *config);

// --- driver/rmt_rx.h
struct rmt_rx_channel_config_t {
    gpio_num_t gpio_num;
    uint32_t clk_src, resolution_hz, mem_block_symbols;
};
struct rmt_rx_done_event_data_t {
    size_t num_symbols;
};
struct rmt_rx_event_callbacks_t {
    bool (*on_recv_done)(rmt_channel_handle_t, const rmt_rx_done_event_data_t *, void *);
};
struct rmt_receive_config_t {
    uint32_t signal_range_min_ns, signal_range_max_ns;
};
esp_err_t rmt_new_rx_channel(const rmt_rx_channel_config_t *config, rmt_channel_handle_t *channel);
esp_err_t rmt_rx_register_event_callbacks(rmt_channel_handle_t channel,
                                          const rmt_rx_event_callbacks_t *callbacks, void *context);
esp_err_t rmt_receive(rmt_channel_handle_t channel, void *buffer, size_t size,
                      const rmt_receive_config_t *config);

// --- driver/spi_master.h
enum spi_host_device_t { SPI2_HOST = 1, SPI3_HOST };
enum { SPI_DMA_CH_AUTO = 3 };
struct spi_bus_config_t {
    int mosi_io_num, miso_io_num, sclk_io_num, quadwp_io_num, quadhd_io_num;
    int data4_io_num, data5_io_num, data6_io_num, data7_io_num, max_transfer_sz;
};
esp_err_t spi_bus_initialize(spi_host_device_t host, const spi_bus_config_t *config, int dma);

// --- hal/spi_ll.h
extern struct spi_dev_t {
    uint32_t data_buf[16];
} GPSPI2, GPSPI3;
void spi_ll_enable_bus_clock(spi_host_device_t host, bool is_on);
void spi_ll_enable_clock(spi_host_device_t host, bool is_on);
void spi_ll_reset_register(spi_host_device_t host);
void spi_ll_master_init(spi_dev_t *spi);
int spi_ll_master_set_clock(spi_dev_t *spi, int source_hz, int hz, int duty);
void spi_ll_master_set_mode(spi_dev_t *spi, uint8_t mode);
void spi_ll_set_half_duplex(spi_dev_t *spi, bool is_half);
void spi_ll_set_tx_lsbfirst(spi_dev_t *spi, bool is_first);
void spi_ll_set_rx_lsbfirst(spi_dev_t *spi, bool is_first);
void spi_ll_enable_mosi(spi_dev_t *spi, int is_on);
void spi_ll_enable_miso(spi_dev_t *spi, int is_on);
void spi_ll_set_mosi_bitlen(spi_dev_t *spi, size_t bits);
void spi_ll_clear_int_stat(spi_dev_t *spi);
void spi_ll_apply_config(spi_dev_t *spi);
void spi_ll_user_start(spi_dev_t *spi);
bool spi_ll_usr_is_done(spi_dev_t *spi);

// --- esp_log.h
enum esp_log_level_t { ESP_LOG_NONE };
void esp_log_level_set(const char *tag, esp_log_level_t level);

// --- driver/sdspi_host.h
struct sdmmc_host_t {
    int slot;
};
struct sdspi_device_config_t {
    spi_host_device_t host_id;
    gpio_num_t gpio_cs;
};
#define SDSPI_HOST_DEFAULT()                                                                                 \
    {                                                                                                        \
    }
#define SDSPI_DEVICE_CONFIG_DEFAULT()                                                                        \
    {                                                                                                        \
    }

// --- sdmmc_cmd.h
struct sdmmc_card_t;
esp_err_t sdmmc_get_status(sdmmc_card_t *card);
esp_err_t sdmmc_read_sectors(sdmmc_card_t *card, void *into, size_t first, size_t count);
esp_err_t sdmmc_write_sectors(sdmmc_card_t *card, const void *data, size_t first, size_t count);

// --- ff.h
enum FRESULT { FR_OK, FR_DISK_ERR, FR_NO_FILE = 4 };
enum { FS_FAT32 = 3 };
struct FATFS {
    uint8_t fs_type;
    uint32_t free_clst, n_fatent, winsect;
    uint8_t win[512];
};
struct FF_DIR {
    struct {
        FATFS *fs;
    } obj;
};
struct FILINFO;
FRESULT f_opendir(FF_DIR *directory, const char *path);
FRESULT f_closedir(FF_DIR *directory);
FRESULT f_stat(const char *path, FILINFO *facts);

// --- esp_vfs_fat.h
struct esp_vfs_fat_mount_config_t {
    int max_files;
};
esp_err_t esp_vfs_fat_sdspi_mount(const char *path, const sdmmc_host_t *host,
                                  const sdspi_device_config_t *device,
                                  const esp_vfs_fat_mount_config_t *options, sdmmc_card_t **card);
esp_err_t esp_vfs_fat_info(const char *path, uint64_t *total_bytes, uint64_t *free_bytes);
esp_err_t esp_vfs_fat_sdcard_unmount(const char *path, sdmmc_card_t *card);

// --- esp_lcd_panel_io.h
using esp_lcd_panel_io_handle_t = struct PanelIo *;
struct esp_lcd_panel_io_event_data_t;
struct esp_lcd_panel_io_spi_config_t {
    int cs_gpio_num, dc_gpio_num, lcd_cmd_bits, lcd_param_bits;
    unsigned pclk_hz, trans_queue_depth;
    bool (*on_color_trans_done)(esp_lcd_panel_io_handle_t, esp_lcd_panel_io_event_data_t *, void *);
    void *user_ctx;
};
esp_err_t esp_lcd_new_panel_io_spi(int bus, const esp_lcd_panel_io_spi_config_t *config,
                                   esp_lcd_panel_io_handle_t *io);
esp_err_t esp_lcd_panel_io_tx_param(esp_lcd_panel_io_handle_t io, int command, const void *data, size_t size);
esp_err_t esp_lcd_panel_io_tx_color(esp_lcd_panel_io_handle_t io, int command, const void *data, size_t size);

// --- driver/i2s_std.h
enum { I2S_NUM_AUTO, I2S_ROLE_MASTER, I2S_DATA_BIT_WIDTH_16BIT, I2S_SLOT_MODE_MONO };
#define I2S_STD_CLK_DEFAULT_CONFIG(rate) (rate)
#define I2S_STD_PHILIPS_SLOT_DEFAULT_CONFIG(bits, mode) ((bits) + (mode))
using i2s_chan_handle_t = struct I2sChannel *;
struct i2s_chan_config_t {
    uint32_t id, role, dma_desc_num, dma_frame_num;
    bool auto_clear_after_cb;
};
struct i2s_std_config_t {
    uint32_t clk_cfg, slot_cfg;
    struct {
        gpio_num_t mclk, bclk, ws, dout, din;
    } gpio_cfg;
};
esp_err_t i2s_new_channel(const i2s_chan_config_t *config, i2s_chan_handle_t *tx, i2s_chan_handle_t *rx);
esp_err_t i2s_channel_init_std_mode(i2s_chan_handle_t channel, const i2s_std_config_t *config);
esp_err_t i2s_channel_enable(i2s_chan_handle_t channel);
esp_err_t i2s_channel_disable(i2s_chan_handle_t channel);
esp_err_t i2s_del_channel(i2s_chan_handle_t channel);
esp_err_t i2s_channel_write(i2s_chan_handle_t channel, const void *data, size_t size, size_t *written,
                            uint32_t ms);
