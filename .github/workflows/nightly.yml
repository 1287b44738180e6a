# The trials that are too long for `.ci/run --all`. They use fresh seeds, so a failure may be older than the last commit.
# No job repeats a failure.
name: Nightly

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

concurrency: nightly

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
      # FC_SEED is an input of nx's cache (tools/ci/nx/machine.ts), so no result of another seed is reused.
      - name: Draw a seed for the property tests
        run: |
          seed=$(shuf -i 2-1000000 -n 1)
          echo "FC_SEED=$seed" >> "$GITHUB_ENV"
          echo "To repeat, check out $GITHUB_SHA and run 'FC_SEED=$seed .ci/run --part ${{ matrix.part }}'." |
            tee -a "$GITHUB_STEP_SUMMARY"
      - run: .ci/run --part ${{ matrix.part }} --no-repeats --listed-skips

  # A node usually selects `net`, so the other jobs seldom run the protocols on libzmq.
  libzmq:
    runs-on: ubuntu-latest
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: ./.github/actions/prepare-checks
      - run: npm run generate && .ci/install
      - run: npm test -- -p transport,host,gossip,crdt,commit,raft,paxos --full --no-repeats --listed-skips
        env:
          COTERIE_SOCKETS: libzmq

  planted:
    runs-on: ubuntu-latest
    timeout-minutes: 150
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: ./.github/actions/prepare-checks
      # Ends as soon as all bugs are found. It also fails for a bug whose text is no longer in the source.
      - run: npm run simulate -- all --planted --minutes 120

  upgrade:
    runs-on: ubuntu-latest
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
          fetch-depth: 0
      - uses: ./.github/actions/prepare-checks
      # Each release creates tags such as @coterie/raft@2.0.0. The commit is the last version before the first tag.
      - name: Check out the last release
        run: |
          release=$(git describe --tags --abbrev=0 --match '*coterie*@*' HEAD^ || echo 1098d980390e700d872781f30e787494582718f2)
          git worktree add --detach "$RUNNER_TEMP/release" "$release"
      - run: npm run nx -- run-many -t generate
        working-directory: ${{ runner.temp }}/release
      - run: npm run nx -- run-many -t generate
      - run: npm run nx -- upgrade @coterie/demo --from "$RUNNER_TEMP/release"
      - run: npm run nx -- upgrade @coterie/demo --from "$RUNNER_TEMP/release" --secure --kill
      - run: npm run nx -- behavior @coterie/upgrades --from "$RUNNER_TEMP/release"
        if: ${{ !cancelled() }}
      - run: npm run nx -- rolling @coterie/upgrades --from "$RUNNER_TEMP/release"
        if: ${{ !cancelled() }}
      - run: npm run nx -- folders @coterie/upgrades --from "$RUNNER_TEMP/release"
        if: ${{ !cancelled() }}
      - run: npm run nx -- packages @coterie/upgrades --from "$RUNNER_TEMP/release"
        if: ${{ !cancelled() }}
      - run: .ci/install && cd packages/protocols/commit && LAST_RELEASE="$RUNNER_TEMP/release" npx ava test/participants/sqlite/processes.trial.ts
        if: ${{ !cancelled() }}

  # This suite runs what users deploy, so it gets more than its share of `simulate all`.
  deployed:
    runs-on: ubuntu-latest
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      - run: npm run simulate -- deployed --minutes 60

  simulate:
    runs-on: ubuntu-latest
    timeout-minutes: 150
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      # The end of the output has a command that repeats each failure.
      - run: npm run simulate -- all --minutes 120

  search:
    runs-on: ubuntu-latest
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      - run: sudo apt-get update && sudo apt-get install -y spin
      - run: npm run nx -- run-many -t search spec --parallel=1 --outputStyle=stream

  nodes:
    runs-on: ubuntu-latest
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      - run: npm run nx -- contract @coterie/nodes --outputStyle=stream

  frameworks:
    runs-on: ubuntu-latest
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      - run: npm run nx -- frameworks @coterie/frameworks

  # Each installation builds all packages, which takes minutes.
  from-git:
    runs-on: ubuntu-latest
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      - run: node tools/launch/run.mjs tools/release/from-git.ts

  # No other test joins real key events, editor plugins, several tabs and a server that restarts.
  typing:
    runs-on: ubuntu-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      - run: npm run nx -- run-many -t generate
      # The runner's image has Chrome. The first line of the output has the seed.
      - run: npm run nx -- soak @coterie/typing --outputStyle=stream

  containers:
    runs-on: ubuntu-latest
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: ./.github/actions/prepare-checks
      - name: Install the programs of both trials
        run: |
          sudo apt-get update && sudo apt-get install -y debootstrap debian-archive-keyring iproute2 nftables
          micromamba create -q -y -p "$RUNNER_TEMP/programs" -c conda-forge \
            "bubblewrap>=0.11" docker-compose kubernetes-server=1.34 kubernetes-client=1.34
          echo "$RUNNER_TEMP/programs/bin" >> "$GITHUB_PATH"
      - run: npm run nx -- products @coterie/products manifests
      - run: sudo env "PATH=$PWD/node_modules/.bin:$PATH" GITHUB_ACTIONS=true npm run --prefix tools/deploy images
        if: ${{ !cancelled() }}
