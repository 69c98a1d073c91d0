name: Prerequisites
description: Prepares a checkout in a Debian container for .ci/run
runs:
  using: composite
  steps:
    # The folder belongs to the host's user, so git would refuse it.
    - run: chown root:root .
      shell: bash
    # Its cache would need pnpm, which is not installed yet.
    - uses: actions/setup-node@v7
      with: { node-version: 26, package-manager-cache: false }
    - uses: actions/setup-go@v7
      with: { go-version: "1.27", cache: false }
    - uses: mamba-org/setup-micromamba@v3
      with: { micromamba-binary-path: /usr/local/bin/micromamba, init-shell: none, generate-run-shell: false }
