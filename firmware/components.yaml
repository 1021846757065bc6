# Optional parts of the firmware. A chip's image has those that its board file lists under `components`.
#
# sources:   glob patterns below firmware/ (`*` also matches `/`). A matching file is compiled only for boards that list
#            one of its components. Other code refers to it under `if constexpr (board::has_NAME)`.
# esp_idf:   components of ESP-IDF whose headers those sources include.
# sdkconfig: ESP-IDF options. They override the defaults, and the board file overrides them.
control-plane:
  note: API server, object store and controllers
  sources: [src/api/*, src/controllers/*, node/control_plane*, node/image_data.cpp,
            platform/esp32s3/control_plane.cpp, platform/esp32s3/image_data.cpp]
  sdkconfig:
    # 32 for the API, 8 to kubelets, 10 for listeners and UDP, 6 for clients of pods, 8 for viewers. The 8 sockets of
    # pods take 16, because a host port also holds a waiting peer.
    CONFIG_LWIP_MAX_SOCKETS: 80
    CONFIG_LWIP_MAX_ACTIVE_TCP: 80
    # Kubeconfigs hold the address, so ask DHCP for the last one. The TCP/IP task then writes to NVS.
    CONFIG_LWIP_DHCP_RESTORE_LAST_IP: true
    CONFIG_LWIP_TCPIP_TASK_STACK_SIZE: 4096
mqtt:
  note: MQTT client with Home Assistant discovery; needs control-plane
  sources: [src/mqtt/*]

# The `hardware` section of a board file selects these. Handlers stay in flash, because code in IRAM takes heap.
pins:
  note: GPIO, ADC, PWM, I2C, UART, SPI, 1-Wire, LEDs and infrared
  sources: [platform/esp32s3/driver_pins.cpp, platform/esp32s3/driver_buses.cpp, platform/esp32s3/driver_pulses.cpp,
            platform/esp32s3/driver_line.cpp, platform/esp32s3/driver_spi.cpp, platform/esp32s3/driver_strip.cpp]
  esp_idf: [esp_adc, esp_driver_gpio, esp_driver_i2c, esp_driver_ledc, esp_driver_rmt, spi_flash]
  sdkconfig:
    CONFIG_I2C_MASTER_ISR_HANDLER_IN_IRAM: false
    CONFIG_RMT_TX_ISR_HANDLER_IN_IRAM: false
    CONFIG_RMT_RX_ISR_HANDLER_IN_IRAM: false
    CONFIG_RMT_ENCODER_FUNC_IN_IRAM: false
display:
  note: ST7789 display and status screen
  sources: [src/hardware/display.cpp, src/hardware/status_screen.cpp, platform/esp32s3/driver_panel.cpp]
  esp_idf: [esp_driver_spi, esp_lcd]
  sdkconfig:
    CONFIG_SPI_MASTER_ISR_IN_IRAM: false
keyboard:
  note: key matrix and TCA8418
  sources: [src/hardware/keyboard.cpp]
speaker:
  note: NS4168 and ES8311 on I2S
  sources: [src/hardware/speaker.cpp, platform/esp32s3/driver_audio.cpp]
  esp_idf: [esp_driver_i2s]
sd:
  note: claims, assets and blobs on microSD
  sources: [src/hardware/card*, node/card_journal.cpp, platform/esp32s3/driver_card.cpp,
            platform/esp32s3/card_renames.cpp]
  esp_idf: [esp_driver_sdspi, esp_driver_spi, fatfs, sdmmc]
  sdkconfig:
    CONFIG_SPI_MASTER_ISR_IN_IRAM: false
    CONFIG_FATFS_LFN_HEAP: true
    CONFIG_FATFS_API_ENCODING_UTF_8: true
    # FatFs sizes its buffers by the larger of the card's sector and that of wear levelling.
    CONFIG_FATFS_SECTOR_512: true
    CONFIG_WL_SECTOR_SIZE_512: true

# `native_code` in a board file selects this.
native-code:
  note: compiler of pods to Xtensa code
  sources: [src/wasm/native/*, src/kubelet/native/*, platform/esp32s3/native_code.cpp]
  esp_idf: [esp_mm]

# `--signing-key` selects this. kube32-build signs the program after ESP-IDF or PlatformIO has built it.
signed-updates:
  note: signature verification of OTA updates
  sources: [node/image_signature.cpp]
  sdkconfig:
    CONFIG_SECURE_SIGNED_APPS_NO_SECURE_BOOT: true
    CONFIG_SECURE_SIGNED_ON_UPDATE_NO_SECURE_BOOT: true
    CONFIG_SECURE_SIGNED_APPS_RSA_SCHEME: true
    CONFIG_SECURE_BOOT_BUILD_SIGNED_BINARIES: false
