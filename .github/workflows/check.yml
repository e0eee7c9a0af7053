# Checks every change on Linux and macOS, lets the real Maelstrom judge the stages, and publishes
# the book from main. Unless the repository variable FULL_CI is `true`, a push gets only the quick
# tests, and a pull request the first tier of .ci/run: see workbench/docs/releasing.md.
name: check

on:
  push:
    branches: [main]
  pull_request:
  workflow_dispatch:

permissions:
  contents: read

# One version, so that the published simulator is built with the compiler that the tests used.
env:
  RUSTUP_TOOLCHAIN: 1.100.1

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  quick:
    if: vars.FULL_CI != 'true' && github.event_name == 'push'
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v6
      - run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal
      - run: make test

  # A pull request from a fork can't see the repository's variables.
  first-tier:
    if: vars.FULL_CI != 'true' && github.event_name == 'pull_request'
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v6
      - run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal --component rustfmt --component clippy
      - uses: actions/setup-node@v6
        with: { node-version: 26 }
      - run: bash .ci/run

  everything:
    if: vars.FULL_CI == 'true' || github.event_name == 'workflow_dispatch'
    runs-on: ubuntu-24.04
    timeout-minutes: 150
    steps:
      - uses: actions/checkout@v6
      - run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal --component rustfmt --component clippy
      - uses: actions/setup-node@v6
        with: { node-version: 26 }
      - run: bash .ci/run full

  # Publishing the book does not wait for this job.
  macos:
    if: vars.FULL_CI == 'true' || github.event_name == 'workflow_dispatch'
    runs-on: macos-latest
    timeout-minutes: 150
    steps:
      - uses: actions/checkout@v6
      - run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal --component rustfmt --component clippy
      - uses: actions/setup-node@v6
        with: { node-version: 26 }
      - run: bash .ci/run full

  dependencies:
    if: vars.FULL_CI == 'true' || github.event_name == 'workflow_dispatch'
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v6
      # The latest cargo-deny may need a newer compiler.
      - run: rustup toolchain install stable --profile minimal
      - run: cargo +stable install --locked cargo-deny
      - run: cargo +stable deny check

  # The stages that `make` lists, except those whose challenge needs kills, --no-cas or a custom workload, which the
  # release that `make maelstrom` downloads doesn't have.
  stages:
    if: vars.FULL_CI == 'true' || github.event_name == 'workflow_dispatch'
    runs-on: ubuntu-24.04
    outputs:
      names: ${{ steps.find.outputs.names }}
    steps:
      - uses: actions/checkout@v6
      - id: find
        run: |
          names=$(for stage in $(make help | awk '/^Challenges that|^$/ { on = 0 } sub(/^Stages: /, "") { on = 1 } on'); do
            [ ! -e "book/stages/$stage/workload.rs" ] || continue
            grep -Eq "^$stage(_targets)? *=.*(kill|--no-cas)" workbench/challenges.mk || echo "$stage"
          done | jq --raw-input --null-input --compact-output '[inputs]')
          echo "names=$names" >> "$GITHUB_OUTPUT"

  maelstrom:
    needs: stages
    strategy:
      fail-fast: false
      matrix:
        stage: ${{ fromJSON(needs.stages.outputs.names) }}
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v6
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: "21"
      - run: sudo apt-get update && sudo apt-get install --yes gnuplot graphviz
      - run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal
      - run: make maelstrom
      - run: make run MODULE=${{ matrix.stage }} BENCH=maelstrom
      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: store-${{ matrix.stage }}
          path: store/

  book:
    if: vars.FULL_CI == 'true' || github.event_name == 'workflow_dispatch'
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v6
      - run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal --target wasm32-wasip1
      # With the repository's address, every page links to it, and Setup shows the command that clones it.
      - run: make site
        env:
          MDBOOK_OUTPUT__HTML__GIT_REPOSITORY_URL: ${{ github.server_url }}/${{ github.repository }}
      - uses: actions/upload-pages-artifact@v5
        with:
          path: book/book

  # This needs GitHub Pages: in the repository's settings, set its source to "GitHub Actions".
  publish:
    if: github.event_name == 'push' && github.ref == 'refs/heads/main'
    needs: [everything, book]
    runs-on: ubuntu-24.04
    permissions:
      pages: write
      id-token: write
    environment:
      name: github-pages
      url: ${{ steps.deployment.outputs.page_url }}
    steps:
      - id: deployment
        uses: actions/deploy-pages@v5
