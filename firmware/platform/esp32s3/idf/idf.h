// What this folder uses of ESP-IDF 5.5, declared in our own words: with it the folder is compiled on machines
// that have no ESP-IDF (tests/unit/build/test_platform.py). A board is built with the real headers.
//
// "--- NAME" begins what the header NAME brings.
#pragma once

#include <cstddef>
#include <cstdint>
#include <sys/time.h>

extern "C" {

// --- esp_err.h
using esp_err_t = int;
constexpr esp_err_t ESP_OK = 0;
constexpr esp_err_t ESP_FAIL = -1;
constexpr esp_err_t ESP_ERR_NO_MEM = 0x101;
constexpr esp_err_t ESP_ERR_INVALID_ARG = 0x102;
constexpr esp_err_t ESP_ERR_INVALID_STATE = 0x103;
constexpr esp_err_t ESP_ERR_INVALID_SIZE = 0x104;
constexpr esp_err_t ESP_ERR_NOT_FOUND = 0x105;
constexpr esp_err_t ESP_ERR_NOT_SUPPORTED = 0x106;
constexpr esp_err_t ESP_ERR_TIMEOUT = 0x107;
constexpr esp_err_t ESP_ERR_INVALID_RESPONSE = 0x108;
constexpr esp_err_t ESP_ERR_INVALID_CRC = 0x109;
const char *esp_err_to_name(esp_err_t code);

// --- sdkconfig.h
#define CONFIG_SECURE_SIGNED_ON_UPDATE_NO_SECURE_BOOT 1
#define CONFIG_SECURE_SIGNED_APPS_RSA_SCHEME 1
#define CONFIG_IDF_TARGET_ESP32S3 1
#define CONFIG_SPIRAM 1
#define CONFIG_ESP32S3_DATA_CACHE_64KB 1
#define CONFIG_ESP32S3_DATA_CACHE_LINE_SIZE 32
#define CONFIG_ESP32S3_DCACHE_ASSOCIATED_WAYS 8

// --- esp_idf_version.h
#define ESP_IDF_VERSION_VAL(major, minor, patch) ((major) << 16 | (minor) << 8 | (patch))
#ifndef ESP_IDF_VERSION
#define ESP_IDF_VERSION ESP_IDF_VERSION_VAL(5, 5, 3)
#endif

// --- soc/soc.h
#define SOC_RTC_DATA_HIGH 0x50002000
#define DR_REG_MMU_TABLE 0x600C5000
uint32_t REG_READ(uint32_t address);
void REG_WRITE(uint32_t address, uint32_t value);

// --- soc/spi_mem_reg.h
#define SPI_MEM_CLOCK_REG(unit) (0x60003014 - (unit) * 0x1000)
#define SPI_MEM_CORE_CLK_SEL_REG(unit) (0x600030EC - (unit) * 0x1000)
#define SPI_MEM_CORE_CLK_SEL 3
#define SPI_MEM_CLK_EQU_SYSCLK (1U << 31)
#define SPI_MEM_CLKCNT_N 0xFF
#define SPI_MEM_CLKCNT_N_S 16

// --- soc/ext_mem_defs.h
#define SOC_MMU_INVALID (1U << 14)
#define SOC_MMU_ACCESS_SPIRAM (1U << 15)
#define SOC_MMU_VALID_VAL_MASK 0x3FFF
#define SOC_MMU_VADDR_MASK 0x1FFFFFF
#define SOC_MMU_ENTRY_NUM 512
#define SOC_MMU_DBUS_VADDR_BASE 0x3C000000
#define SOC_MMU_IBUS_VADDR_BASE 0x42000000

// --- esp_cache.h
#define ESP_CACHE_MSYNC_FLAG_DIR_M2C (1 << 3)
#define ESP_CACHE_MSYNC_FLAG_TYPE_INST (1 << 5)
esp_err_t esp_cache_msync(void *address, size_t bytes, int flags);

// --- esp_app_desc.h
struct esp_app_desc_t {
    uint8_t app_elf_sha256[32];
};
const esp_app_desc_t *esp_app_get_description();

// --- esp_attr.h
#define RTC_NOINIT_ATTR
#define IRAM_ATTR

// --- esp_cpu.h
uint32_t esp_cpu_get_cycle_count();
void *esp_cpu_get_sp();

// --- esp_debug_helpers.h
esp_err_t esp_backtrace_print_all_tasks(int depth);
struct esp_backtrace_frame_t {
    uint32_t pc, sp, next_pc;
};
bool esp_backtrace_get_next_frame(esp_backtrace_frame_t *frame);

// --- esp_cpu_utils.h
uint32_t esp_cpu_process_stack_pc(uint32_t return_address);

// --- xtensa_context.h
struct XtExcFrame {
    long pc, a0, a1;
};

// --- esp_private/panic_internal.h
struct panic_info_t {
    int core;
    const char *reason;
    const void *frame;
};
extern bool g_panic_abort;
extern char *g_panic_abort_details;

// --- esp_memory_utils.h
bool esp_stack_ptr_is_sane(uint32_t address);
bool esp_ptr_external_ram(const void *pointer);

// --- esp_random.h
void esp_fill_random(void *into, size_t size);

// --- bootloader_random.h
void bootloader_random_enable();
void bootloader_random_disable();

// --- esp_timer.h
int64_t esp_timer_get_time();
using esp_timer_handle_t = struct esp_timer *;
struct esp_timer_create_args_t {
    void (*callback)(void *argument);
    void *arg;
    bool skip_unhandled_events;
};
esp_err_t esp_timer_create(const esp_timer_create_args_t *arguments, esp_timer_handle_t *made);
esp_err_t esp_timer_start_periodic(esp_timer_handle_t timer, uint64_t period_us);

// --- esp_mac.h
esp_err_t esp_efuse_mac_get_default(uint8_t *mac);

// --- esp_system.h
enum esp_reset_reason_t {
    ESP_RST_UNKNOWN,
    ESP_RST_POWERON,
    ESP_RST_EXT,
    ESP_RST_SW,
    ESP_RST_PANIC,
    ESP_RST_INT_WDT,
    ESP_RST_TASK_WDT,
    ESP_RST_WDT,
    ESP_RST_DEEPSLEEP,
    ESP_RST_BROWNOUT,
    ESP_RST_SDIO,
    ESP_RST_USB,
    ESP_RST_JTAG,
    ESP_RST_EFUSE,
    ESP_RST_PWR_GLITCH,
    ESP_RST_CPU_LOCKUP,
};
esp_reset_reason_t esp_reset_reason();
[[noreturn]] void esp_restart();
[[noreturn]] void esp_system_abort(const char *why);

// --- esp_heap_caps.h
constexpr uint32_t MALLOC_CAP_32BIT = 1 << 1;
constexpr uint32_t MALLOC_CAP_8BIT = 1 << 2;
constexpr uint32_t MALLOC_CAP_DMA = 1 << 3;
constexpr uint32_t MALLOC_CAP_SPIRAM = 1 << 10;
constexpr uint32_t MALLOC_CAP_INTERNAL = 1 << 11;
constexpr uint32_t MALLOC_CAP_DEFAULT = 1 << 12;
void *heap_caps_malloc(size_t size, uint32_t caps);
size_t heap_caps_get_total_size(uint32_t caps);
size_t heap_caps_get_free_size(uint32_t caps);
size_t heap_caps_get_minimum_free_size(uint32_t caps);
size_t heap_caps_get_largest_free_block(uint32_t caps);
void esp_heap_trace_alloc_hook(void *block, size_t size, uint32_t caps);

// --- esp_heap_caps_init.h
esp_err_t heap_caps_add_region_with_caps(const uint32_t by_priority[], intptr_t start, intptr_t end);

// --- esp32s3/rom/cache.h
uint32_t Cache_Suspend_DCache();
void Cache_Resume_DCache(uint32_t autoload);

// --- esp_psram.h
bool esp_psram_is_initialized();

// --- freertos/FreeRTOS.h
using BaseType_t = int;
using UBaseType_t = unsigned;
using TickType_t = uint32_t;
using StackType_t = uint8_t;
using configRUN_TIME_COUNTER_TYPE = uint64_t;
constexpr TickType_t portMAX_DELAY = 0xFFFFFFFF;
constexpr BaseType_t pdPASS = 1;
constexpr BaseType_t pdFALSE = 0;
constexpr TickType_t pdMS_TO_TICKS(uint32_t ms) {
    return ms / 10;
}
using portMUX_TYPE = uint32_t;
constexpr portMUX_TYPE portMUX_INITIALIZER_UNLOCKED = 0;
void portENTER_CRITICAL(portMUX_TYPE *lock);
void portEXIT_CRITICAL(portMUX_TYPE *lock);
void portENTER_CRITICAL_ISR(portMUX_TYPE *lock);
void portEXIT_CRITICAL_ISR(portMUX_TYPE *lock);
void portENTER_CRITICAL_SAFE(portMUX_TYPE *lock);
void portEXIT_CRITICAL_SAFE(portMUX_TYPE *lock);
void portYIELD_FROM_ISR();

// --- freertos/task.h
using TaskHandle_t = struct tskTaskControlBlock *;
using TaskFunction_t = void (*)(void *);
constexpr BaseType_t tskNO_AFFINITY = 0x7FFFFFFF;
enum eTaskState { eRunning, eReady, eBlocked, eSuspended, eDeleted, eInvalid };
struct TaskStatus_t {
    TaskHandle_t xHandle;
    const char *pcTaskName;
    UBaseType_t xTaskNumber;
    eTaskState eCurrentState;
    UBaseType_t uxCurrentPriority;
    UBaseType_t uxBasePriority;
    configRUN_TIME_COUNTER_TYPE ulRunTimeCounter;
    StackType_t *pxStackBase;
    uint32_t usStackHighWaterMark;
};
TaskHandle_t xTaskGetCurrentTaskHandle();
TaskHandle_t xTaskGetHandle(const char *name);
void vTaskSuspend(TaskHandle_t task);
void taskYIELD();
void vTaskDelay(TickType_t ticks);
#define configMAX_PRIORITIES 25
void vTaskPrioritySet(TaskHandle_t task, UBaseType_t priority);
void vTaskGetInfo(TaskHandle_t task, TaskStatus_t *into, BaseType_t stack, eTaskState state);
UBaseType_t uxTaskGetNumberOfTasks();
UBaseType_t uxTaskGetSystemState(TaskStatus_t *into, UBaseType_t size, configRUN_TIME_COUNTER_TYPE *total);

// --- esp_private/freertos_debug.h
struct TaskSnapshot_t {
    StackType_t *pxTopOfStack;
};
BaseType_t vTaskGetSnapshot(TaskHandle_t task, TaskSnapshot_t *snapshot);

// --- freertos/idf_additions.h
BaseType_t xTaskCreatePinnedToCoreWithCaps(TaskFunction_t work, const char *name, uint32_t stack_bytes,
                                           void *argument, UBaseType_t priority, TaskHandle_t *made,
                                           BaseType_t core, UBaseType_t caps);

// --- freertos/semphr.h
using SemaphoreHandle_t = struct QueueDefinition *;
SemaphoreHandle_t xSemaphoreCreateBinary();
SemaphoreHandle_t xSemaphoreCreateMutex();
SemaphoreHandle_t xSemaphoreCreateRecursiveMutex();
void vSemaphoreDelete(SemaphoreHandle_t semaphore);
BaseType_t xSemaphoreTake(SemaphoreHandle_t semaphore, TickType_t ticks);
BaseType_t xSemaphoreGive(SemaphoreHandle_t semaphore);
BaseType_t xSemaphoreGiveFromISR(SemaphoreHandle_t semaphore, BaseType_t *must_yield);
BaseType_t xSemaphoreTakeRecursive(SemaphoreHandle_t semaphore, TickType_t ticks);
BaseType_t xSemaphoreGiveRecursive(SemaphoreHandle_t semaphore);

// --- esp_task_wdt.h
esp_err_t esp_task_wdt_add(TaskHandle_t task);
esp_err_t esp_task_wdt_reset();

// --- esp_flash.h
constexpr esp_err_t ESP_ERR_FLASH_NO_RESPONSE = ESP_ERR_INVALID_RESPONSE;
enum esp_flash_io_mode_t { SPI_FLASH_DIO = 3, SPI_FLASH_QOUT, SPI_FLASH_QIO };
struct esp_flash_t {
    esp_flash_io_mode_t read_mode;
};
bool esp_flash_is_quad_mode(const esp_flash_t *chip);

// --- esp_partition.h
enum esp_partition_type_t { ESP_PARTITION_TYPE_DATA = 1 };
enum esp_partition_subtype_t { ESP_PARTITION_SUBTYPE_ANY = 0xFF };
enum esp_partition_mmap_memory_t { ESP_PARTITION_MMAP_DATA };
using esp_partition_mmap_handle_t = uint32_t;
struct esp_partition_t {
    uint32_t address;
    uint32_t size;
    uint32_t erase_size;
    char label[17];
    bool encrypted;
};
const esp_partition_t *esp_partition_find_first(esp_partition_type_t type, esp_partition_subtype_t subtype,
                                                const char *label);
void esp_partition_munmap(esp_partition_mmap_handle_t handle);
esp_err_t esp_partition_read(const esp_partition_t *partition, size_t offset, void *into, size_t size);
esp_err_t esp_partition_write(const esp_partition_t *partition, size_t offset, const void *from, size_t size);
esp_err_t esp_partition_erase_range(const esp_partition_t *partition, size_t offset, size_t size);
esp_err_t esp_partition_mmap(const esp_partition_t *partition, size_t offset, size_t size,
                             esp_partition_mmap_memory_t memory, const void **into,
                             esp_partition_mmap_handle_t *handle);

// --- esp_ota_ops.h
enum esp_ota_img_states_t { ESP_OTA_IMG_PENDING_VERIFY = 1, ESP_OTA_IMG_UNDEFINED = -1 };
using esp_ota_handle_t = uint32_t;
constexpr esp_err_t ESP_ERR_OTA_VALIDATE_FAILED = 0x1503;
constexpr esp_err_t ESP_ERR_OTA_ROLLBACK_INVALID_STATE = 0x1506;
constexpr size_t OTA_WITH_SEQUENTIAL_WRITES = 0xFFFFFFFE;
const esp_partition_t *esp_ota_get_running_partition();
const esp_partition_t *esp_ota_get_next_update_partition(const esp_partition_t *from);
esp_err_t esp_ota_begin(const esp_partition_t *partition, size_t size, esp_ota_handle_t *into);
esp_err_t esp_ota_write(esp_ota_handle_t handle, const void *from, size_t size);
esp_err_t esp_ota_end(esp_ota_handle_t handle);
esp_err_t esp_ota_abort(esp_ota_handle_t handle);
esp_err_t esp_ota_set_boot_partition(const esp_partition_t *partition);
esp_err_t esp_ota_get_state_partition(const esp_partition_t *partition, esp_ota_img_states_t *into);
esp_err_t esp_ota_mark_app_valid_cancel_rollback();

// --- esp_image_format.h
struct esp_partition_pos_t {
    uint32_t offset;
    uint32_t size;
};
struct esp_image_metadata_t {
    uint32_t image_len;
};
esp_err_t esp_image_get_metadata(const esp_partition_pos_t *place, esp_image_metadata_t *into);

// --- esp_secure_boot.h
struct esp_image_sig_public_key_digests_t {
    uint8_t key_digests[3][32];
};
esp_err_t esp_secure_boot_get_signature_blocks_for_running_app(bool with_digests,
                                                               esp_image_sig_public_key_digests_t *into);

// --- nvs.h
using nvs_handle_t = uint32_t;
enum nvs_open_mode_t { NVS_READONLY, NVS_READWRITE };
constexpr esp_err_t ESP_ERR_NVS_NOT_FOUND = 0x1102;
constexpr esp_err_t ESP_ERR_NVS_NOT_ENOUGH_SPACE = 0x1105;
constexpr esp_err_t ESP_ERR_NVS_NO_FREE_PAGES = 0x110D;
constexpr esp_err_t ESP_ERR_NVS_NEW_VERSION_FOUND = 0x1110;
esp_err_t nvs_open(const char *space, nvs_open_mode_t mode, nvs_handle_t *into);
esp_err_t nvs_get_str(nvs_handle_t handle, const char *key, char *into, size_t *size);
esp_err_t nvs_set_str(nvs_handle_t handle, const char *key, const char *value);
esp_err_t nvs_erase_key(nvs_handle_t handle, const char *key);
esp_err_t nvs_commit(nvs_handle_t handle);
void nvs_close(nvs_handle_t handle);

// --- nvs_flash.h
esp_err_t nvs_flash_init();
esp_err_t nvs_flash_erase();

// --- esp_event.h
using esp_event_base_t = const char *;
using esp_event_handler_t = void (*)(void *argument, esp_event_base_t base, int32_t event, void *data);
constexpr int32_t ESP_EVENT_ANY_ID = -1;
esp_err_t esp_event_loop_create_default();
esp_err_t esp_event_handler_register(esp_event_base_t base, int32_t event, esp_event_handler_t handler,
                                     void *argument);

// --- esp_netif.h
using esp_netif_t = struct esp_netif_obj;
struct esp_ip4_addr_t {
    uint32_t addr;
};
struct esp_netif_ip_info_t {
    esp_ip4_addr_t ip;
    esp_ip4_addr_t netmask;
    esp_ip4_addr_t gw;
};
struct esp_netif_config_t {
    const void *base;
    const void *driver;
    const void *stack;
};
#define ESP_NETIF_DEFAULT_ETH() {nullptr, nullptr, nullptr}
enum ip_event_t { IP_EVENT_STA_GOT_IP, IP_EVENT_STA_LOST_IP, IP_EVENT_ETH_GOT_IP };
extern esp_event_base_t const IP_EVENT;
esp_err_t esp_netif_init();
esp_err_t esp_netif_tcpip_exec(esp_err_t (*work)(void *), void *argument);
esp_netif_t *esp_netif_new(const esp_netif_config_t *config);
esp_err_t esp_netif_attach(esp_netif_t *interface, void *driver);
esp_err_t esp_netif_set_hostname(esp_netif_t *interface, const char *hostname);
bool esp_netif_is_netif_up(esp_netif_t *interface);
esp_err_t esp_netif_get_ip_info(esp_netif_t *interface, esp_netif_ip_info_t *into);
char *esp_ip4addr_ntoa(const esp_ip4_addr_t *address, char *into, int size);

// --- esp_netif_net_stack.h
void *esp_netif_get_netif_impl(esp_netif_t *interface);

// --- lwip/pbuf.h
enum pbuf_layer { PBUF_RAW };
enum pbuf_type { PBUF_REF };
struct pbuf {
    uint16_t tot_len;
};
struct pbuf_custom {
    struct pbuf pbuf;
    void (*custom_free_function)(struct pbuf *buffer);
};
pbuf *pbuf_alloced_custom(pbuf_layer layer, uint16_t length, pbuf_type type, pbuf_custom *buffer,
                          void *payload, uint16_t payload_bytes);
uint16_t pbuf_copy_partial(const pbuf *buffer, void *into, uint16_t length, uint16_t offset);
uint8_t pbuf_free(pbuf *buffer);
pbuf *pbuf_free_header(pbuf *buffer, uint16_t bytes);

// --- lwip/netif.h
using err_t = int8_t;
enum { ERR_OK = 0, ERR_MEM = -1, ERR_INPROGRESS = -5 };
int err_to_errno(err_t error);
struct netif {
    uint16_t mtu;
    err_t (*input)(struct pbuf *frame, netif *interface);
};
struct ip4_addr_t {
    uint32_t addr;
};
using ip_addr_t = ip4_addr_t;
const ip4_addr_t *ip_2_ip4(const ip_addr_t *address);
const ip4_addr_t *netif_ip4_gw(const netif *interface);
const ip4_addr_t *netif_ip4_addr(const netif *interface);
uint8_t ip4_addr_isbroadcast_u32(uint32_t address, const netif *interface);
extern netif *netif_default;

// --- lwip/tcpip.h
err_t tcpip_input(pbuf *frame, netif *interface);

// --- lwip/sys.h
using sys_sem_t = SemaphoreHandle_t;
sys_sem_t *sys_thread_sem_get();

// --- lwip/sockets.h
int lwip_poll(struct pollfd *sockets, unsigned long count, int timeout_ms);

// --- lwip/tcp.h
struct tcp_pcb {
    uint32_t lastack;
    uint32_t snd_lbb;
};
struct tcp_pcb_listen {
    uint8_t backlog;
};

// --- lwip/api.h
struct netconn {
    union {
        tcp_pcb *tcp;
    } pcb;
};
#define NETCONN_DONTBLOCK 0x04
#define NETCONN_NOAUTORCVD 0x08
#define NETCONN_NOFIN 0x10
#define NETCONN_FIN_RX_PENDING 0x80
bool netconn_is_flag_set(const netconn *connection, uint8_t flag);
err_t netconn_recv_tcp_pbuf_flags(netconn *connection, pbuf **into, uint8_t flags);
err_t netconn_tcp_recvd(netconn *connection, size_t bytes);

// --- lwip/priv/sockets_priv.h
struct lwip_sock {
    netconn *conn;
    union {
        struct pbuf *pbuf;
    } lastdata;
};
lwip_sock *lwip_socket_dbg_get_socket(int socket);

// --- lwip/dns.h
#define LWIP_DNS_ADDRTYPE_IPV4 0
err_t dns_gethostbyname_addrtype(const char *host, ip_addr_t *into,
                                 void (*found)(const char *, const ip_addr_t *, void *), void *argument,
                                 uint8_t type);

// --- lwip/etharp.h
struct eth_addr;
int etharp_find_addr(netif *interface, const ip4_addr_t *address, eth_addr **mac, const ip4_addr_t **found);
void etharp_cleanup_netif(netif *interface);
err_t etharp_request(netif *interface, const ip4_addr_t *address);

// --- esp_netif_sntp.h
struct esp_sntp_config_t {
    bool wait_for_sync;
    bool start;
    void (*sync_cb)(struct timeval *now);
    const char *server;
};
#define ESP_NETIF_SNTP_DEFAULT_CONFIG(server) {true, true, nullptr, server}
esp_err_t esp_netif_sntp_init(const esp_sntp_config_t *config);
esp_err_t esp_netif_sntp_start();

// --- esp_eth.h
using esp_eth_handle_t = void *;
struct esp_eth_mac_t;
struct esp_eth_phy_t;
struct eth_mac_config_t {
    uint32_t rx_task_stack_size;
};
struct eth_phy_config_t {
    int32_t phy_addr;
    uint32_t autonego_timeout_ms;
    int reset_gpio_num;
};
struct esp_eth_config_t {
    esp_eth_mac_t *mac;
    esp_eth_phy_t *phy;
};
#define ETH_MAC_DEFAULT_CONFIG() {4096}
#define ETH_PHY_DEFAULT_CONFIG() {-1, 4000, 5}
#define ETH_DEFAULT_CONFIG(mac, phy) {mac, phy}
esp_eth_phy_t *esp_eth_phy_new_dp83848(const eth_phy_config_t *config);
esp_err_t esp_eth_driver_install(const esp_eth_config_t *config, esp_eth_handle_t *into);
esp_err_t esp_eth_start(esp_eth_handle_t driver);
esp_err_t esp_eth_stop(esp_eth_handle_t driver);
struct esp_eth_netif_glue_t;
esp_eth_netif_glue_t *esp_eth_new_netif_glue(esp_eth_handle_t driver);

// --- esp_eth_mac_openeth.h
esp_eth_mac_t *esp_eth_mac_new_openeth(const eth_mac_config_t *config);

// --- esp_private/wifi_os_adapter.h
struct wifi_osi_funcs_t {
    void (*_free)(void *block);
    void *(*_wifi_malloc)(size_t bytes);
    void *(*_wifi_zalloc)(size_t bytes);
};
extern wifi_osi_funcs_t g_wifi_osi_funcs;

// --- esp_wifi.h
struct wifi_init_config_t {
    wifi_osi_funcs_t *osi_funcs;
    int static_rx_buf_num;
    int dynamic_rx_buf_num;
    int dynamic_tx_buf_num;
    uint64_t feature_caps;
};
#define CONFIG_FEATURE_WPA3_SAE_BIT 1
#define WIFI_INIT_CONFIG_DEFAULT() {&g_wifi_osi_funcs, 4, 32, 32, 1}
constexpr esp_err_t ESP_ERR_WIFI_STATE = 0x3006;
enum wifi_mode_t { WIFI_MODE_NULL, WIFI_MODE_STA };
enum wifi_interface_t { WIFI_IF_STA };
enum wifi_storage_t { WIFI_STORAGE_FLASH, WIFI_STORAGE_RAM };
enum wifi_ps_type_t { WIFI_PS_NONE };
enum wifi_scan_method_t { WIFI_FAST_SCAN, WIFI_ALL_CHANNEL_SCAN };
enum wifi_sort_method_t { WIFI_CONNECT_AP_BY_SIGNAL };
enum wifi_event_t { WIFI_EVENT_STA_CONNECTED = 4, WIFI_EVENT_STA_DISCONNECTED = 5 };
extern esp_event_base_t const WIFI_EVENT;
struct wifi_event_sta_disconnected_t {
    uint8_t reason;
};
struct wifi_sta_config_t {
    uint8_t ssid[32];
    uint8_t password[64];
    wifi_scan_method_t scan_method;
    bool bssid_set;
    uint8_t bssid[6];
    uint8_t channel;
    wifi_sort_method_t sort_method;
    uint8_t failure_retry_cnt;
};
union wifi_config_t {
    wifi_sta_config_t sta;
};
struct wifi_scan_config_t {
    uint8_t *ssid;
};
struct wifi_ap_record_t {
    uint8_t bssid[6];
    uint8_t ssid[33];
    uint8_t primary;
    int8_t rssi;
};
esp_netif_t *esp_netif_create_default_wifi_sta();
esp_err_t esp_wifi_init(const wifi_init_config_t *config);
esp_err_t esp_wifi_set_mode(wifi_mode_t mode);
esp_err_t esp_wifi_set_storage(wifi_storage_t storage);
esp_err_t esp_wifi_set_ps(wifi_ps_type_t type);
esp_err_t esp_wifi_get_config(wifi_interface_t interface, wifi_config_t *config);
esp_err_t esp_wifi_set_config(wifi_interface_t interface, wifi_config_t *config);
esp_err_t esp_wifi_start();
esp_err_t esp_wifi_stop();
esp_err_t esp_wifi_connect();
esp_err_t esp_wifi_disconnect();
esp_err_t esp_wifi_scan_start(const wifi_scan_config_t *config, bool blocks);
esp_err_t esp_wifi_scan_get_ap_records(uint16_t *count, wifi_ap_record_t *into);
esp_err_t esp_wifi_sta_get_ap_info(wifi_ap_record_t *into);

// --- driver/uart.h
enum uart_port_t { UART_NUM_0, UART_NUM_1, UART_NUM_2 };
esp_err_t uart_driver_install(uart_port_t port, int receive_bytes, int send_bytes, int queue_size,
                              void **queue, int flags);
int uart_read_bytes(uart_port_t port, void *into, uint32_t size, TickType_t ticks);
int uart_write_bytes(uart_port_t port, const void *data, size_t size);
esp_err_t uart_get_tx_buffer_free_size(uart_port_t port, size_t *size);
esp_err_t uart_set_baudrate(uart_port_t port, uint32_t baud);

// --- driver/uart_vfs.h
enum esp_line_endings_t { ESP_LINE_ENDINGS_CRLF, ESP_LINE_ENDINGS_CR, ESP_LINE_ENDINGS_LF };
int uart_vfs_dev_port_set_tx_line_endings(int port, esp_line_endings_t mode);
void uart_vfs_dev_use_driver(int port);

// --- soc/soc_caps.h
#define SOC_USB_SERIAL_JTAG_SUPPORTED 1

// --- driver/usb_serial_jtag.h
struct usb_serial_jtag_driver_config_t {
    uint32_t tx_buffer_size;
    uint32_t rx_buffer_size;
};
esp_err_t usb_serial_jtag_driver_install(usb_serial_jtag_driver_config_t *config);
int usb_serial_jtag_read_bytes(void *into, uint32_t size, TickType_t ticks);
int usb_serial_jtag_write_bytes(const void *data, size_t size, TickType_t ticks);

// --- driver/usb_serial_jtag_vfs.h
void usb_serial_jtag_vfs_set_tx_line_endings(esp_line_endings_t mode);
void usb_serial_jtag_vfs_use_driver();

// --- hal/usb_serial_jtag_ll.h
struct usb_serial_jtag_pull_override_vals_t {
    bool dp_pu;
    bool dm_pu;
    bool dp_pd;
    bool dm_pd;
};
void usb_serial_jtag_ll_phy_enable_pull_override(const usb_serial_jtag_pull_override_vals_t *values);
void usb_serial_jtag_ll_phy_disable_pull_override();
void usb_serial_jtag_ll_txfifo_flush();

#include "drivers.h"

} // extern "C"
