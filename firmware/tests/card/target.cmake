# k32card: the chip's microSD driver and the files of tests/chip on a model of ESP-IDF, for
# tests/contract/test_card_driver.py.
foreach(header driver/gpio driver/sdspi_host driver/spi_master esp_app_desc esp_attr esp_err esp_event esp_log esp_netif
    esp_netif_sntp esp_system esp_vfs_fat ff freertos/FreeRTOS freertos/task sdkconfig sdmmc_cmd)
  file(CONFIGURE OUTPUT idf/${header}.h CONTENT "#include \"platform/esp32s3/idf/idf.h\"\n")
endforeach()
add_executable(k32card EXCLUDE_FROM_ALL
  tests/main.cpp tests/card/card_test.cpp tests/card/esp_idf_model.cpp platform/esp32s3/driver_card.cpp
  platform/esp32s3/card_renames.cpp
  tests/chip/platform_test.cpp platform/esp32s3/memmove.cpp platform/esp32s3/network.cpp platform/esp32s3/reset.cpp
  tests/chip/frame_memory_test.cpp platform/esp32s3/frame_memory.cpp
  tests/chip/mss_clamp_test.cpp platform/esp32s3/mss_clamp.cpp ${UNCOUNTED})
target_include_directories(k32card PRIVATE ${CMAKE_CURRENT_BINARY_DIR}/idf)
target_link_libraries(k32card PRIVATE kube32_node)
target_compile_options(k32card PRIVATE -O0)
foreach(call open read write lseek ftruncate fsync close stat mkdir unlink rmdir rename opendir readdir closedir)
  target_link_options(k32card PRIVATE -Wl,--wrap=${call})
endforeach()
target_link_options(k32card PRIVATE -Wl,--wrap=esp_reset_reason) # as in the image
