channels-and-events:
  memory: 4096
  next:
  - 51
  - 52
  - 53
  - 54
  - 55
  sha256: 514830fe204012ca6d3539ca06eb3e7051b4fd6cc580014e13eb6c5f24e58694
counter-64ki:
  memory: 65536
  next:
  - 2027808452
  - 387276917
  - -1253254618
  - 1401181143
  - -239350392
  sha256: 3a94dcaa2001a537acbe1f09611dfcab1209a991d537cc2a82ef961f201bd6c0
files-log-and-config:
  memory: 4096
  next:
  - 12
  - 15
  - 18
  - 21
  - 24
  sha256: 2ef031aad0bdb79829f30b707e8454055cd1b82f620abc0e077ead23b053c312
memory-4ki:
  memory: 4096
  next:
  - 12
  - 15
  - 18
  - 21
  - 24
  sha256: f5ce34a8f1b607fc30a1f0d24be9014e91f5cc466e348838804badeb9b49edc6
saved-state:
  memory: 4096
  next:
  - 12
  - 15
  - 18
  - 21
  - 24
  sha256: 9259c4b705366881ab739fabd41e5b39c3bf3f8a929088791498e02efae09e3b
tables-and-globals:
  memory: 4096
  next:
  - 515
  - 206
  - 515
  - 207
  - 511
  sha256: fe5707cab1cb38e16ed90ec5838606f7625eaad0e8fbe7fde4cc92de19515128
unknown-section-9:
  memory: 4096
  next:
  - 515
  - 206
  - 515
  - 207
  - 511
  sha256: 1546684b01ae37a2206d4af78ead1bc61d60ad0ed82a164de38a267fb0b3826f
