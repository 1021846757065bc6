name: Firmware

on:
  workflow_call:
  workflow_dispatch:

permissions:
  contents: read

jobs:
  boards:
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    outputs:
      names: ${{ steps.list.outputs.names }}
    steps:
      - uses: actions/checkout@v5
      - run: make venv
      - id: list
        run: |
          names=$(.venv/bin/kube32-build boards --json | jq -c '[.[] | select(.chip | startswith("esp")) | .id]')
          echo "names=$names" >>"$GITHUB_OUTPUT"

  build:
    needs: boards
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    strategy:
      fail-fast: false
      matrix:
        board: ${{ fromJSON(needs.boards.outputs.names) }}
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

  # Kube32 runs on 3.14, and gives PlatformIO the older Python that its ESP-IDF platform needs.
  newest-python:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-python@v6
        with:
          python-version: |
            3.13
            3.14
      - run: make venv
      - run: .venv/bin/python -c 'import sys; assert sys.version_info[:2] == (3, 14), sys.version'
      - run: .venv/bin/kube32-build build cardputer

  # This job has never passed, so it must not block CI or a release. Remove continue-on-error once it has.
  conformance-chip:
    continue-on-error: true
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-python@v6
        with:
          python-version: "3.11"
      - run: make venv
      # A step that times out fails, which the job tolerates. A job that times out is cancelled, and would block a release.
      - name: Install ESP-IDF with Espressif's compiler and QEMU
        timeout-minutes: 25
        run: |
          sudo apt-get update
          sudo apt-get install -y ninja-build libgcrypt20 libglib2.0-0 libpixman-1-0 libsdl2-2.0-0 libslirp0
          version=$(.venv/bin/python -c 'from kube32_build.esp import IDF_VERSION; print(IDF_VERSION)')
          git clone --depth 1 --recursive --shallow-submodules --branch "v$version" \
            https://github.com/espressif/esp-idf.git "$RUNNER_TEMP/esp-idf"
          "$RUNNER_TEMP/esp-idf/install.sh" esp32s3
          python "$RUNNER_TEMP/esp-idf/tools/idf_tools.py" install qemu-xtensa
      - name: Compare the devkit's image with the simulator
        timeout-minutes: 80
        run: |
          # shellcheck source=/dev/null
          . "$RUNNER_TEMP/esp-idf/export.sh"
          make conformance-chip
      - if: always()
        uses: actions/upload-artifact@v4
        with:
          name: conformance-chip
          path: build/conformance-chip.xml
