# The journey of `make windows`, on the real systems. No other workflow depends on it. Once it has passed on a system,
# remove that system's `optional`, call this workflow from release.yaml, and update docs/guide/status.md.
name: Windows and macOS

on:
  schedule:
    - cron: "17 3 * * *"
  workflow_dispatch:
  workflow_call:

permissions:
  contents: read

jobs:
  wheel:
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-python@v7
      - run: |
          make venv
          .venv/bin/python -c "import pathlib, kube32_build.packaging.release as r; r.make_wheel(pathlib.Path('wheel'))"
      - uses: actions/upload-artifact@v7
        with:
          name: journey-wheel
          path: wheel
          if-no-files-found: error

  journey:
    needs: wheel
    runs-on: ${{ matrix.runner }}
    continue-on-error: ${{ matrix.optional || false }}
    timeout-minutes: 45
    strategy:
      fail-fast: false
      matrix:
        include:
          - {runner: windows-2025, scripts: Scripts, optional: true}
          - {runner: macos-15, scripts: bin, optional: true}
    defaults:
      run:
        shell: bash
    env:
      VENV_PYTHON: venv/${{ matrix.scripts }}/python
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-python@v7
      - uses: actions/download-artifact@v8
        with:
          name: journey-wheel
          path: wheel
      - run: |
          python -m venv venv
          "$VENV_PYTHON" -m pip install -c constraints.txt "$(echo wheel/*.whl)[boards,demo,pods]" pytest pytest-asyncio pytest-timeout
      - run: '"$VENV_PYTHON" -m pytest --confcutdir=tests/portability --verbose -m tier tests/portability'
