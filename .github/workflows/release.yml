# Attaches the workbench, built for Linux and macOS, to each release.
name: release

on:
  release:
    types: [published]

permissions:
  contents: read

# The version that check.yml tests.
env:
  RUSTUP_TOOLCHAIN: 1.95.0

jobs:
  build:
    strategy:
      fail-fast: false
      matrix:
        # Debian 12 has an older C library than the runners, so its programs start on more systems.
        include:
          - { system: ubuntu-24.04, container: "rust:bookworm" }
          - { system: ubuntu-24.04-arm, container: "rust:bookworm" }
          - { system: macos-15 }
          - { system: macos-15-intel }
    runs-on: ${{ matrix.system }}
    container: ${{ matrix.container }}
    timeout-minutes: 30
    steps:
      # With the tags: `workbench --version` names the release.
      - uses: actions/checkout@v6
        with:
          fetch-depth: 0
      # In a container, the clone belongs to another user.
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal
      - run: make dist
      - run: .ci/archive target/dist/*.tar.gz
      - uses: actions/upload-artifact@v7
        with:
          name: ${{ matrix.system }}
          path: target/dist/*.tar.gz

  # GitHub retires its runners over time. If one build fails, the other archives are still attached.
  attach:
    needs: build
    if: ${{ !cancelled() }}
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    env:
      GH_TOKEN: ${{ github.token }}
      GH_REPO: ${{ github.repository }}
    steps:
      - uses: actions/download-artifact@v7
        with:
          merge-multiple: true
      - run: sha256sum -- *.tar.gz > SHA256SUMS
      - run: gh release upload --clobber "$GITHUB_REF_NAME" ./*.tar.gz SHA256SUMS
