# Tests every week on what readers have: the latest Rust, ARM64 Linux, macOS, and the newest dependencies. The other
# workflows build the project with a fixed version of Rust and with our lock file.
name: latest-rust

on:
  schedule:
    - cron: "17 5 * * 1"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  test:
    if: vars.FULL_CI == 'true' || github.event_name == 'workflow_dispatch'
    strategy:
      fail-fast: false
      matrix:
        include:
          - { os: ubuntu-latest, toolchain: stable }
          - { os: ubuntu-latest, toolchain: beta }
          - { os: ubuntu-24.04-arm, toolchain: stable }
          # This also covers make 3.81, bash 3.2 and the BSD tools.
          - { os: macos-latest, toolchain: stable }
          # A reader's separate project doesn't have our lock file.
          - { os: ubuntu-latest, toolchain: stable, dependencies: newest }
    runs-on: ${{ matrix.os }}
    timeout-minutes: 60
    env:
      RUSTUP_TOOLCHAIN: ${{ matrix.toolchain }}
    steps:
      - uses: actions/checkout@v6
      - run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal
      - if: matrix.dependencies == 'newest'
        run: cargo update --ignore-rust-version
      - run: make test
      # `make test` omits these tests, and they skip themselves if calls to the C library can't be intercepted.
      - name: Check that simulated nodes get virtual clocks and seeded random numbers
        shell: bash
        run: |
          cargo test --package workbench --test all -- standard_library:: 2>&1 | tee "$RUNNER_TEMP/tests.log"
          ! grep 'it needs interception' "$RUNNER_TEMP/tests.log"

  # GitHub disables a schedule after 60 days without activity in the repository. Enabling it again resets that period.
  # A workflow that is already disabled stays so.
  stay-enabled:
    if: vars.FULL_CI == 'true'
    runs-on: ubuntu-latest
    permissions:
      actions: write
    steps:
      - run: |
          for workflow in latest-rust.yml soak.yml; do
            path=repos/$GITHUB_REPOSITORY/actions/workflows/$workflow
            state=$(gh api "$path" --jq .state)
            [ "$state" != active ] || gh api --method PUT "$path/enable"
          done
        env:
          GH_TOKEN: ${{ github.token }}
