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
      - uses: actions/checkout@v7
      - uses: actions/setup-python@v7
      - run: make venv
      - id: list
        run: |
          names=$(.venv/bin/kube32-build boards --json | jq -c '[.[] | select(.chip | startswith("esp")) | .id]')
          echo "names=$names" >>"$GITHUB_OUTPUT"

  build:
    needs: boards
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    strategy:
      fail-fast: false
      matrix:
        board: ${{ fromJSON(needs.boards.outputs.names) }}
    env:
      BOARD: ${{ matrix.board }}
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-python@v7
      - run: make venv
      - name: Build with PlatformIO
        run: |
          .venv/bin/kube32-build build "$BOARD"
          .venv/bin/kube32-build size "$BOARD"
          .venv/bin/kube32-build image "$BOARD" -o "kube32-$BOARD"
          zip -r "kube32-$BOARD.zip" "kube32-$BOARD"
      - uses: actions/upload-artifact@v7
        with:
          name: kube32-${{ matrix.board }}
          path: kube32-${{ matrix.board }}.zip
          if-no-files-found: error
      # Releases are unsigned, but users sign their own builds, and a signed image is larger.
      - name: Check that a signed image fits
        if: matrix.board != 'esp32-ethernet'
        run: |
          .venv/bin/kube32-build keygen "$RUNNER_TEMP/key.pem"
          .venv/bin/kube32-build build "$BOARD" --signing-key "$RUNNER_TEMP/key.pem"

  # This job has never run, so it must not block CI or a release. Remove continue-on-error once it has passed.
  conformance-chip:
    needs: build
    continue-on-error: true
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-python@v7
      - run: make venv
      - uses: actions/download-artifact@v8
        with:
          name: kube32-devkit
      # A step that times out fails, which the job tolerates. A job that times out is cancelled, and would block a release.
      - name: Install Espressif's emulator
        timeout-minutes: 10
        run: |
          curl -fsSL -o "$RUNNER_TEMP/install.sh" https://raw.githubusercontent.com/espressif/esp-emulator/main/install.sh
          sh "$RUNNER_TEMP/install.sh" --bin-dir "$RUNNER_TEMP/bin"
      # The emulator's user-mode network cannot route to the board's address, which the kubeconfig has.
      - name: Boot the devkit's image
        timeout-minutes: 5
        run: |
          unzip kube32-devkit.zip
          .venv/bin/kube32-build image devkit --from kube32-devkit --whole-flash -o flash
          sudo ip tuntap add dev tap0 mode tap user "$USER"
          sudo ip address add 192.168.4.1/24 dev tap0
          sudo ip link set tap0 up
          "$RUNNER_TEMP/bin/esp-emu" --chip esp32s3 --firmware flash/kube32-devkit.bin --psram-size 2M \
            --wifi-ssid home --wifi-password password1 --wifi-auth wpa3-sae \
            --uart-tcp 127.0.0.1:5555 --net tap,ifname=tap0,net=192.168.4.0/24 >esp-emu.log 2>&1 &
          until ss -Hltn 'sport = :5555' | grep -q .; do sleep 1; done
      - name: Compare it with the simulator
        timeout-minutes: 50
        env:
          KUBE32_WIFI_PASSWORD: password1
        run: |
          export PATH="$PWD/.venv/bin:$PATH"
          kube32-build provision --control-plane --wifi home --name devkit --port socket://127.0.0.1:5555
          kube32-cli conformance --quick --timeout 300 --junit conformance-chip.xml
      - if: always()
        uses: actions/upload-artifact@v7
        with:
          name: conformance-chip
          path: |
            conformance-chip.xml
            esp-emu.log
