name: Test dependencies
description: Installs everything that the full test suite needs, in a Debian 12 container.

runs:
  using: composite
  steps:
    - shell: sh
      run: git config --system --add safe.directory "$GITHUB_WORKSPACE"
    # CI saves it on main. The job must have installed zstd, because an archive's compression is part of its key.
    - name: Restore Kube32's build cache
      uses: actions/cache/restore@v6
      with:
        path: ~/.cache/kube32/shared
        key: kube32-debian-12-${{ github.sha }}
        restore-keys: kube32-debian-12-
    - uses: ./.github/actions/python
    - name: WebAssembly spec suite
      uses: actions/checkout@v7
      with:
        repository: WebAssembly/testsuite
        ref: e25ae159357c055b3a6fac99043644e208d26d2a
        path: build/wasm-testsuite
        persist-credentials: false
    - shell: sh
      run: |
        echo "KUBE32_WASM_TESTSUITE=$GITHUB_WORKSPACE/build/wasm-testsuite" >>"$GITHUB_ENV"
        make deps
