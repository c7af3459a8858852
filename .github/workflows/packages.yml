# Builds the Debian packages for x86-64 and arm64, and keeps them as artifacts of the run.
name: Packages

on:
  push:
    tags: ["v*"]
  workflow_dispatch:

permissions:
  contents: read

jobs:
  package:
    strategy:
      fail-fast: false
      matrix:
        include:
          - { architecture: amd64, runner: ubuntu-24.04 }
          - { architecture: arm64, runner: ubuntu-24.04-arm }
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 90
    # A package runs on the release of Debian that built it, and on later ones.
    container: rust:1.100-bookworm
    steps:
      - uses: actions/checkout@v5
      - name: Build the package
        run: mkdir packages && cluster/package --output packages
      - name: Install it, and run the order job
        run: |
          apt-get install -y ./packages/*.deb
          TRIVET_BIN=/usr/bin/trivet tests/platforms/order-job
      - uses: actions/upload-artifact@v4
        with:
          name: trivet-${{ matrix.architecture }}
          path: packages/*.deb
          if-no-files-found: error
