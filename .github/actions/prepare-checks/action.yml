name: Prepare the checks
description: Provides what tests need on GitHub's Ubuntu, besides the packages of .ci/install

runs:
  using: composite
  steps:
    - uses: actions/setup-node@v6
      with:
        node-version: 26
    - name: Install an npm that has `npm trust`
      run: npm install --global "npm@^11.15.0"
      shell: bash
    - name: Allow user namespaces, for the tests with containers and mounts
      run: sudo sysctl --ignore --write kernel.apparmor_restrict_unprivileged_userns=0
      shell: bash
    - name: Install micromamba, which installs actionlint, Docker Compose, MySQL and SeaweedFS
      run: |
        "$CONDA/bin/conda" create --quiet --yes --prefix "$RUNNER_TEMP/mamba" --override-channels --channel conda-forge micromamba
        sudo ln -sf "$RUNNER_TEMP/mamba/bin/micromamba" /usr/local/bin/micromamba
      shell: bash
