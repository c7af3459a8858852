# Runs the tests and linters. .ci/run selects them (docs/internals/testing.md).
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
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    container:
      # The scripts install Debian's packages. The version of Rust is fixed, because a new clippy has new warnings.
      image: rust:1.100-bookworm
      # The tests create network namespaces, and need a first process that reaps killed nodes.
      options: --privileged --init
    steps:
      - uses: actions/checkout@v5
        with:
          # The tests of upgrades build the releases from the history.
          fetch-depth: 0
      - uses: actions/setup-node@v5
        with:
          node-version: 26
      - uses: mamba-org/setup-micromamba@v2
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - name: Prepare the container
        run: |
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
          rustup component add clippy rustfmt
          apt-get update
      - run: .ci/run
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: logs
          path: ~/.cache/trivet/target/checks
          include-hidden-files: true
