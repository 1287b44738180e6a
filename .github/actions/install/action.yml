name: Install
description: Installs Node, pnpm and the workspace, which the actions of changesets require

runs:
  using: composite
  steps:
    - uses: actions/setup-node@v6
      with:
        node-version: 26
        package-manager-cache: false
    - run: npm install --global "pnpm@$(node --print 'require("./package.json").devEngines.packageManager.version')" && pnpm install --frozen-lockfile
      shell: bash
