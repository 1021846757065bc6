name: Newest dependencies

on:
  schedule:
    - cron: "17 4 * * 1"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    env:
      CONSTRAINTS: /dev/null
      PYTHON: python3
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-python@v7
        with:
          python-version: "3.x"
      - run: make .venv/.test
      - name: Upgrade past the caps in pyproject.toml
        run: .venv/bin/python -m pip install --upgrade aiohttp esptool wasmtime
      - run: make test
