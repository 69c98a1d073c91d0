name: CI
on:
  pull_request:
  push: { branches: [main] }
permissions: { contents: read }
jobs:
  gate:
    runs-on: ubuntu-latest
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
        with: { fetch-depth: 0 }
      # Its cache would need pnpm, which is not installed yet.
      - uses: actions/setup-node@v5
        with: { node-version: 24, package-manager-cache: false }
      - uses: actions/setup-go@v6
        with: { go-version: stable, cache: false }
      # Root makes the networks of the suites about faults, and installs what is missing. sudo has a PATH of its own, without Node and Go.
      - run: sudo env "PATH=$PATH" bash .ci/run
  # The README's two commands, in each system's own shell and in a path with a space.
  readme:
    strategy:
      fail-fast: false
      matrix:
        include:
          - { os: macos-latest, shell: "zsh -e {0}" }
          - { os: windows-latest, shell: pwsh }
    runs-on: ${{ matrix.os }}
    timeout-minutes: 30
    defaults:
      run:
        shell: ${{ matrix.shell }}
        working-directory: My Projects/hearsay
    steps:
      - uses: actions/checkout@v5
        with: { path: My Projects/hearsay }
      - uses: actions/setup-node@v5
        with: { node-version: 24, package-manager-cache: false }
      - run: npm run demo -- --once
      - run: npm test
