# While changesets are waiting, keeps a release pull request up to date. Otherwise, publishes the versions that npm does not have.
# npm trusts this file by its name, and the environment "npm". docs/releasing.md describes the setup.
name: Release

on:
  push:
    branches: [main]
  # The owner starts a run after `npm run release:first`, because npm lets an unused trusted publisher expire after 48 hours.
  workflow_dispatch:

permissions:
  contents: read

concurrency: release

jobs:
  plan:
    if: github.ref == 'refs/heads/main'
    runs-on: ubuntu-latest
    timeout-minutes: 15
    outputs:
      mode: ${{ steps.select.outputs.mode }}
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: ./.github/actions/install
      - id: select
        uses: changesets/action/select-mode@8488615a623b1b9c987934bb89eae8af6a946ac1 # v2.1.1

  version:
    needs: plan
    if: needs.plan.outputs.mode == 'version'
    runs-on: ubuntu-latest
    timeout-minutes: 15
    permissions:
      contents: write # the release branch
      pull-requests: write
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: ./.github/actions/install
      - uses: changesets/action/version@8488615a623b1b9c987934bb89eae8af6a946ac1 # v2.1.1
        with:
          script: npm run release:version
          commit-message: "Release: update versions and changelogs"
          pr-title: "Release: update versions and changelogs"

  checks:
    needs: plan
    # The owner sets this variable once npm trusts this workflow.
    if: needs.plan.outputs.mode == 'publish' && vars.PUBLISH_TO_NPM == 'true'
    uses: ./.github/workflows/ci.yml

  publish:
    needs: checks
    runs-on: ubuntu-latest
    timeout-minutes: 30
    environment: npm
    permissions:
      contents: write # tags and GitHub releases
      id-token: write # trusted publishing and provenance
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: ./.github/actions/install
      - uses: changesets/action/publish@8488615a623b1b9c987934bb89eae8af6a946ac1 # v2.1.1
        with:
          script: npm run release:publish
        env:
          COTERIE_REPOSITORY: ${{ github.server_url }}/${{ github.repository }}
          PNPM_CONFIG_PROVENANCE: "true"
