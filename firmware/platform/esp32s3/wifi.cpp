// ESP-IDF's Wi-Fi driver in station mode. node/network.cpp decides when it is called.
#include "network.hpp"

#include "frame_memory.hpp"
#include "mss_clamp.hpp"
#include "reset.hpp"
#include "rtc_memory.hpp"
#include "settings.hpp"
#include "switches.hpp"

#include "node/settings.hpp"

#include "kube32/base/memory.hpp"
#include "kube32/formats/sha256.hpp"
#include "kube32/generated/board.hpp"
#include "kube32/platform/external_ram.hpp"

#include <esp_event.h>
#include <esp_netif.h>
#include <esp_netif_net_stack.h>
#include <esp_private/wifi_os_adapter.h>
#include <esp_wifi.h>
#include <freertos/FreeRTOS.h>
#include <freertos/task.h>
#include <lwip/etharp.h>
#include <lwip/netif.h>
#include <lwip/pbuf.h>
#include <lwip/tcpip.h>

#include <algorithm>
#include <array>
#include <atomic>

namespace kube32::board {

namespace {

constexpr TickType_t pause = pdMS_TO_TICKS(100);
constexpr int tries = 50;
constexpr size_t scan_bytes = 4096; // of heap, for the results and the frames that wait meanwhile

esp_netif_t *station;

void on_wifi(void *argument, esp_event_base_t, int32_t event, void *data) {
    auto &network = *static_cast<node::Network *>(argument);
    if (event == WIFI_EVENT_STA_CONNECTED) {
        network.on_connected();
    } else if (event == WIFI_EVENT_STA_DISCONNECTED) {
        network.on_disconnected(static_cast<const wifi_event_sta_disconnected_t *>(data)->reason);
    }
}

// A received frame, whose bytes follow. platform/counted/wifi.cpp models these.
struct FrameCopy {
    pbuf_custom buffer;
    size_t block_bytes;
};

constexpr size_t segment_block_bytes = sizeof(FrameCopy) + 14 + small_mtu; // with the Ethernet header
static_assert(segment_block_bytes <= frame_slot_bytes);
// Two unread sockets. Beyond that, short frames such as acknowledgments still get a little.
constexpr size_t most_frame_bytes = 2 * tcp_mailbox * segment_block_bytes;
// While the heap is short, TCP must retransmit the rest. One unread socket must not block all others.
constexpr size_t least_frame_bytes = std::max<size_t>(tcp_mailbox + 2, frame_slots) * segment_block_bytes;
constexpr size_t short_block_bytes = 128;
constexpr size_t most_short_bytes = 8 * short_block_bytes;
std::atomic<size_t> frame_bytes;

void free_copy(pbuf *buffer) {
    auto *copy = reinterpret_cast<FrameCopy *>(buffer);
    frame_bytes -= copy->block_bytes;
    free_frame(copy);
}

// On the Wi-Fi task. The driver gives every frame above 500 bytes a buffer of 1,700, so lwIP gets a copy
// instead. CONFIG_LWIP_L2_TO_L3_COPY would do that without a limit. After an error the caller frees `frame`.
err_t receive_copy(pbuf *frame, netif *interface) {
    const size_t block_bytes = sizeof(FrameCopy) + frame->tot_len;
    // The object that the frames bring needs memory too.
    const bool is_heap_short =
        !memory::has_free(memory::Work::queues, block_bytes + memory::ordinary_text_bytes);
    const size_t most = (is_heap_short ? least_frame_bytes : most_frame_bytes) +
                        (block_bytes <= short_block_bytes ? most_short_bytes : 0);
    auto *copy =
        static_cast<FrameCopy *>(frame_bytes + block_bytes <= most ? allocate_frame(block_bytes) : nullptr);
    if (copy == nullptr) {
        return ERR_MEM;
    }
    frame_bytes += block_bytes;
    copy->block_bytes = block_bytes;
    copy->buffer.custom_free_function = free_copy;
    pbuf_copy_partial(frame, copy + 1, frame->tot_len, 0);
    clamp_mss({reinterpret_cast<uint8_t *>(copy + 1), frame->tot_len}, small_mtu - 40);
    pbuf *buffer =
        pbuf_alloced_custom(PBUF_RAW, frame->tot_len, PBUF_REF, &copy->buffer, copy + 1, frame->tot_len);
    const err_t error = tcpip_input(buffer, interface);
    pbuf_free(error == ERR_OK ? frame : buffer);
    return error;
}

// ESP-IDF resets both fields whenever the driver starts.
void on_address(void *, esp_event_base_t, int32_t, void *) {
    if (!platform::has_external_ram()) {
        auto *interface = static_cast<netif *>(esp_netif_get_netif_impl(station));
        interface->mtu = small_mtu;
        interface->input = receive_copy;
    }
}

void copy(std::string_view text, uint8_t *into, size_t size) {
    std::copy_n(text.begin(), std::min(text.size(), size), into);
}

// Gives the driver the settings. It refuses them until the station has left its network.
bool configure(const node::WifiCredentials &credentials) {
    wifi_config_t config{};
    copy(credentials.ssid, config.sta.ssid, sizeof config.sta.ssid);
    copy(credentials.password, config.sta.password, sizeof config.sta.password);
    config.sta.scan_method = WIFI_ALL_CHANNEL_SCAN; // the strongest access point, not the first that answers
    config.sta.sort_method = WIFI_CONNECT_AP_BY_SIGNAL;
    config.sta.failure_retry_cnt = 2;
    esp_err_t code = esp_wifi_set_config(WIFI_IF_STA, &config);
    for (int i = 0; i < tries && code == ESP_ERR_WIFI_STATE; i++) {
        vTaskDelay(pause);
        code = esp_wifi_set_config(WIFI_IF_STA, &config);
    }
    return code == ESP_OK;
}

// An access point's address, followed by its channel.
using AccessPoint = std::array<uint8_t, 7>;

// Without an access point, the driver scans all channels and takes the strongest.
bool begin_attempt(const AccessPoint *known) {
    wifi_config_t config{};
    if (esp_wifi_get_config(WIFI_IF_STA, &config) != ESP_OK) {
        return false;
    }
    if (known != nullptr || config.sta.bssid_set) {
        const AccessPoint target = known != nullptr ? *known : AccessPoint{};
        config.sta.scan_method = known != nullptr ? WIFI_FAST_SCAN : WIFI_ALL_CHANNEL_SCAN;
        config.sta.bssid_set = known != nullptr;
        std::copy_n(target.begin(), sizeof config.sta.bssid, config.sta.bssid);
        config.sta.channel = target.back();
        if (esp_wifi_set_config(WIFI_IF_STA, &config) != ESP_OK) {
            return false;
        }
    }
    return esp_wifi_connect() == ESP_OK;
}

// On the TCP/IP task. It uses ARP, because gateways may ignore pings. Only an answer refills the emptied
// cache.
esp_err_t ask_gateway(void *) {
    auto *interface = static_cast<netif *>(esp_netif_get_netif_impl(station));
    const ip4_addr_t *gateway = netif_ip4_gw(interface);
    if (gateway->addr == 0) {
        return ESP_OK;
    }
    eth_addr *hardware = nullptr;
    const ip4_addr_t *found = nullptr;
    const bool has_answered = etharp_find_addr(interface, gateway, &hardware, &found) >= 0;
    etharp_cleanup_netif(interface);
    etharp_request(interface, gateway);
    return has_answered ? ESP_OK : ESP_FAIL;
}

// Without PSRAM, the blocks that ESP-IDF would allow there come from RTC memory. They need no DMA.
esp_err_t initialize_driver() {
    wifi_init_config_t config = WIFI_INIT_CONFIG_DEFAULT();
    if (is_disabled(node::technique::wpa3)) {
        config.feature_caps &= ~uint64_t(CONFIG_FEATURE_WPA3_SAE_BIT);
    }
    if (platform::has_external_ram()) {
        return esp_wifi_init(&config);
    }
    config.dynamic_rx_buf_num = config.static_rx_buf_num; // each is freed once it is copied
    config.dynamic_tx_buf_num = 12;
    if (is_disabled(node::technique::rtc_buffers)) {
        return esp_wifi_init(&config);
    }
    use_frame_memory(free_slow_rtc_memory(), free_fast_rtc_memory());
    wifi_osi_funcs_t &system = *config.osi_funcs;
    const auto allocate_zeroed = system._wifi_zalloc;
    system._free = free_frame;
    system._wifi_malloc = allocate_driver_table;
    system._wifi_zalloc = allocate_driver_table;
    const esp_err_t error = esp_wifi_init(&config);
    system._wifi_malloc = allocate_for_driver;
    system._wifi_zalloc = allocate_zeroed;
    return error;
}

class Wifi final : public node::NetworkDriver {
  public:
    bool is_wireless() const override { return true; }
    bool open(node::Network &network) override {
        station = station != nullptr ? station : esp_netif_create_default_wifi_sta();
        if (initialize_driver() != ESP_OK) {
            return false;
        }
        esp_wifi_set_storage(WIFI_STORAGE_RAM); // the settings are ours
        esp_wifi_set_mode(WIFI_MODE_STA);
        esp_event_handler_register(WIFI_EVENT, ESP_EVENT_ANY_ID, on_wifi, &network);
        esp_event_handler_register(IP_EVENT, IP_EVENT_STA_GOT_IP, on_address, nullptr);
        use(station);
        return true;
    }
    bool start(const node::WifiCredentials &credentials, const std::string &hostname) override {
        esp_netif_set_hostname(station, hostname.c_str());
        if (!configure(credentials) || esp_wifi_start() != ESP_OK) {
            return false;
        }
        esp_wifi_set_ps(WIFI_PS_NONE); // asleep between beacons it would answer hundreds of ms later
        return true;
    }
    void stop() override {
        esp_wifi_disconnect();
        esp_wifi_stop();
    }
    bool connect() override { return begin_attempt(nullptr); }
    bool connect_to(std::string_view access_point) override {
        const auto bytes = node::decode_hex(access_point);
        AccessPoint known{};
        if (!bytes || bytes->size() != known.size()) {
            return connect();
        }
        std::ranges::copy(*bytes, known.begin());
        return begin_attempt(&known);
    }
    std::string access_point() const override {
        wifi_ap_record_t own{};
        if (esp_wifi_sta_get_ap_info(&own) != ESP_OK) {
            return {};
        }
        AccessPoint known{};
        std::ranges::copy(own.bssid, known.begin());
        known.back() = own.primary;
        return hex(known);
    }
    bool has_address() const override { return !own_address().empty(); }
    bool probe_gateway() override { return esp_netif_tcpip_exec(ask_gateway, nullptr) == ESP_OK; }
    bool can_probe_gateway() const override {
        return netif_ip4_gw(static_cast<netif *>(esp_netif_get_netif_impl(station)))->addr != 0;
    }
    std::optional<int> signal_dbm() const override {
        wifi_ap_record_t own{};
        return esp_wifi_sta_get_ap_info(&own) == ESP_OK ? std::optional<int>(own.rssi) : std::nullopt;
    }
    bool finds_other_access_point(int least_dbm) override {
        wifi_ap_record_t own{};
        if (!memory::has_free(memory::Work::queues, scan_bytes) || esp_wifi_sta_get_ap_info(&own) != ESP_OK) {
            return false;
        }
        wifi_scan_config_t scan{};
        scan.ssid = own.ssid;
        esp_wifi_scan_start(&scan, true);
        // The driver sorts its list by signal, and this call frees all of it.
        wifi_ap_record_t strongest{};
        uint16_t count = 1;
        const bool is_found = esp_wifi_scan_get_ap_records(&count, &strongest) == ESP_OK && count != 0;
        return is_found && strongest.rssi >= least_dbm && !std::ranges::equal(strongest.bssid, own.bssid);
    }
    bool request_full_power() override { return board::request_full_power(); }
};

} // namespace

node::NetworkDriver &network_driver() {
    static Wifi driver;
    return driver;
}

kubelet::Facts link_facts(const node::Network &network) {
    kubelet::Facts facts{{"link", "wifi"}, {"network", setting("wifi_ssid")}};
    const auto put = [&facts](const char *name, int value) {
        std::string text;
        Field(value).append_to(text);
        facts.emplace_back(name, std::move(text));
    };
    wifi_ap_record_t access_point{};
    if (esp_wifi_sta_get_ap_info(&access_point) == ESP_OK) {
        put("channel", access_point.primary);
        put("signalDbm", access_point.rssi);
    } else {
        put("reason", network.reason());
    }
    facts.emplace_back("txPower", has_reduced_power() ? "reduced" : "full");
    return facts;
}

} // namespace kube32::board
