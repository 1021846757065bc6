// The generator behind platform::random.
#pragma once

namespace kube32::board {

// Call this once at boot, before anything uses random numbers, the ADC or the radio.
void seed_random();

} // namespace kube32::board
