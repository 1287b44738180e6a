name: CI

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:

permissions:
  contents: read

concurrency:
  group: ci-${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  checks:
    strategy:
      fail-fast: false
      matrix:
        part: [gate, cluster, services, protocols, apps, tools, tarballs]
    runs-on: ubuntu-latest
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
          # The check of the changesets reads the history.
          fetch-depth: 0
      - uses: ./.github/actions/prepare-checks
      - run: .ci/run --part ${{ matrix.part }} --listed-skips
        env:
          # For a pull request, the gate runs `nx affected`. Without a base, all projects run.
          NX_BASE: ${{ github.event.pull_request.base.sha }}

  # The part `tarballs` tries Node 26.0.0 and the newest, and Bun and Deno. This job adds the latest release of 26, and the
  # other operating systems.
  platforms:
    strategy:
      fail-fast: false
      matrix:
        os: [ubuntu-latest, macos-latest, windows-latest]
    runs-on: ${{ matrix.os }}
    # Remove this line once the job has passed on macOS and Windows.
    continue-on-error: ${{ matrix.os != 'ubuntu-latest' }}
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      - run: npm run platforms -- current
        shell: bash
      - run: npm run pack
      - run: npm run coterie -- --help
        shell: bash
