# Microseconds on the emulated ESP32-S3 with the cache model, at 1 and at 2 cycles per instruction. Each is the median
# of three runs. The devkit runs native code and is the control plane, and the Cardputer is its worker.
# A miss counts 252 cycles here; bench/cost.py scales that to each board's flash.
devkit:
  kalman: [44984, 89481]
  routes: [59464, 118348]
  primes: [37234, 74492]
  spectrum: [53433, 106629]
  compress: [30428, 61034]
  maze: [35762, 71194]
  keys: [35272, 70629]
  heating: [38901, 72757]
  frames: [13263, 24862]
  summary: [90975, 131950]
cardputer:
  kalman: [60315, 120021]
  routes: [63962, 127656]
  primes: [54712, 108726]
  spectrum: [143327, 287331]
  compress: [151985, 300034]
  maze: [143656, 275838]
  keys: [122953, 239980]
  heating: [164688, 295044]
  frames: [59803, 117677]
  summary: [202665, 345827]
