name: Nightly

on:
  schedule:
    - cron: "43 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  campaign:
    name: make ${{ matrix.target }}
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    container:
      image: debian:12
      options: --privileged --init
    strategy:
      fail-fast: false
      matrix:
        target:
          - test-nightly ARGS=--strict-skips
          - test test-slow ARGS=--reverse
          - chaos N=1000
          - chaos CONTROL_PLANE=firmware SECONDS=3600 PACE=2
          - chaos CONTROL_PLANE=firmware SECONDS=3600 PACE=2 CLOCK=0
          - chaos CONTROL_PLANE=simulator SECONDS=3600 PACE=2
          - chaos-outputs SECONDS=1800
          - scenarios
          - conformance-faults
          - conformance-coverage conformance-mutants
          - mixed test-control-plane
          - tiny large-modules workday
          - soak powercut-cluster
          - powercut kill
          - admission differential
          - fuzz
          - sanitize includes
          - full-board device-soak wear
          - moves load model fleet-outage
          - rules templates
          - kairon-chaos kairon-durability kairon-pairs
          - kairon-kvm
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends ca-certificates git make zstd
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0
      - uses: ./.github/actions/dependencies
      - run: make --keep-going ${{ matrix.target }}

  coverage:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    container:
      image: debian:12
      options: --privileged --init
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends ca-certificates git make zstd
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0
      - uses: ./.github/actions/dependencies
      - run: make coverage
      - if: always()
        run: .venv/bin/coverage report --format=markdown --skip-covered >>"$GITHUB_STEP_SUMMARY"
