name: Firmware

on:
  workflow_call:
  workflow_dispatch:

permissions:
  contents: read

jobs:
  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    strategy:
      fail-fast: false
      matrix:
        board: [devkit, devkit-octal, cardputer, esp32-ethernet]
    env:
      BOARD: ${{ matrix.board }}
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-python@v6
        with:
          python-version: "3.11"
      - run: make venv
      - name: Build with PlatformIO
        run: |
          .venv/bin/kube32-build build "$BOARD"
          .venv/bin/kube32-build size "$BOARD"
          .venv/bin/kube32-build image "$BOARD" -o "kube32-$BOARD"
          zip -r "kube32-$BOARD.zip" "kube32-$BOARD"
      - uses: actions/upload-artifact@v4
        with:
          name: kube32-${{ matrix.board }}
          path: kube32-${{ matrix.board }}.zip
          if-no-files-found: error
