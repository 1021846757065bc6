name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  firmware:
    uses: ./.github/workflows/firmware.yaml

  k32node:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    # Its glibc is the oldest on which the program is sure to run.
    container: debian:12
    steps:
      - run: |
          apt-get update
          apt-get install -y --no-install-recommends ca-certificates git make \
            cmake g++ libmbedtls-dev doctest-dev
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: ./.github/actions/python
      - run: |
          make venv
          .venv/bin/kube32-build build --target k32node-portable
          cp build/native/k32node-portable k32node-linux-x86_64
      - uses: actions/upload-artifact@v7
        with:
          name: kube32-k32node
          path: k32node-linux-x86_64
          if-no-files-found: error

  package:
    needs: [firmware, k32node]
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-python@v7
      - run: make test
      - name: Build the wheel, with the Python runtime
        env:
          KUBE32_REPOSITORY: ${{ github.server_url }}/${{ github.repository }}
        run: .venv/bin/python -c 'import pathlib, kube32_build.packaging.release as r; r.make_wheel(pathlib.Path("dist"))'
      - uses: actions/download-artifact@v8
        with:
          pattern: kube32-*
          path: dist
          merge-multiple: true
      - name: Run k32node on another distribution
        run: |
          chmod +x dist/k32node-linux-x86_64
          KUBE32_K32NODE=dist/k32node-linux-x86_64 .venv/bin/kube32-sim up check --control-plane devkit --board devkit
          .venv/bin/kube32-sim rm check
      - name: Write the installer page and the checksums
        working-directory: dist
        run: |
          sha256sum kube32* k32node* >SHA256SUMS
          ../.venv/bin/kube32-build installer -o ../installer-page kube32-*.zip
          (cd .. && zip -qr dist/installer-page.zip installer-page)
          sha256sum installer-page.zip >>SHA256SUMS
      - uses: actions/upload-artifact@v7
        with:
          name: release
          path: dist
          if-no-files-found: error
      - name: Add the manual to the site
        run: make docs SITE=installer-page/manual
      - uses: actions/upload-pages-artifact@v5
        with:
          path: installer-page

  publish:
    needs: package
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v8
        with:
          name: release
      - name: Attach the files to the release
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: |
          sha256sum --check SHA256SUMS
          gh release view "$GITHUB_REF_NAME" || gh release create "$GITHUB_REF_NAME" --verify-tag --generate-notes
          gh release upload "$GITHUB_REF_NAME" --clobber ./*

  # Last, so a repository without GitHub Pages still gets its release.
  page:
    needs: publish
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    concurrency: pages
    permissions:
      pages: write
      id-token: write
    environment:
      name: github-pages
      url: ${{ steps.deployment.outputs.page_url }}
    steps:
      - id: deployment
        uses: actions/deploy-pages@v5
