// What a test does to the modelled microSD slot.
#pragma once

#include <cstddef>

namespace kube32::tests::slot {

constexpr int miso_pin = 39, select_pin = 12;
constexpr size_t card_bytes = 256 * 1024;

// Inserts an empty card, formatted as FAT or as exFAT.
void insert_new(bool is_fat);
// The card rejects the command that enables CRC so many times.
void reject_crc(int count);
// The card has no stored count of its free clusters, until they are counted.
void forget_free_count();
void pull();
// Inserts the pulled card again. It does not respond until it is initialized.
void insert();
// Pulls the card instead of performing the write after the next `count`.
void pull_after_writes(int count);

} // namespace kube32::tests::slot
