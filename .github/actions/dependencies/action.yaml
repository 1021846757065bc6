name: Test dependencies
description: Installs everything that the full test suite needs, in a Debian 12 container.

runs:
  using: composite
  steps:
    - shell: sh
      run: git config --system --add safe.directory "$GITHUB_WORKSPACE"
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
