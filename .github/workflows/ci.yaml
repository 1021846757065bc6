name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: true

jobs:
  readme:
    name: README commands, unprivileged
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    env:
      PYTHON: python${{ matrix.python }}
    strategy:
      fail-fast: false
      matrix:
        python: ["3.14", "3.15"]
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-python@v7
        with:
          python-version: ${{ matrix.python }}
      - run: make demo
      - run: make test

  docs:
    name: The manual's site
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-python@v7
      - run: make docs

  all:
    name: Lint, all tests, sanitizers
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    container:
      image: debian:12
      # Tests mount small file systems and create network namespaces.
      options: --privileged --init
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends ca-certificates git make zstd
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0
      - uses: ./.github/actions/dependencies
      - run: .ci/run
        env:
          BASE: ${{ github.event.pull_request.base.sha || github.event.before }}
          ROTATION: ${{ github.run_number }}
      - uses: actions/upload-artifact@v7
        with:
          name: test-costs
          path: build/ci/costs-*.tsv
      # Pull requests only read it, so that they do not evict the cache of main.
      - name: Save Kube32's build cache
        if: ${{ !cancelled() && github.event_name == 'push' }}
        uses: actions/cache/save@v6
        with:
          path: ~/.cache/kube32/shared
          key: kube32-debian-12-${{ github.sha }}

  firmware:
    uses: ./.github/workflows/firmware.yaml
