name: CI
on:
  pull_request:
  push: { branches: [main] }
permissions: { contents: read }
jobs:
  gate:
    runs-on: ubuntu-latest
    container:
      image: debian:12
      # The suites create namespaces, wait for orphaned processes to be reaped, and listen on ::1.
      options: --privileged --init --shm-size 1g --sysctl net.ipv6.conf.all.disable_ipv6=0
    env: { DEBIAN_FRONTEND: noninteractive, LANG: C.UTF-8 }
    timeout-minutes: 90
    steps:
      # Without git, the checkout would have no history. The suites install their own servers.
      - name: Install system packages
        run: |
          apt-get update
          apt-get install -y --no-install-recommends ca-certificates git netbase procps
      - uses: actions/checkout@v7
        with: { fetch-depth: 0 }
      - uses: ./.github/actions/prerequisites
      - run: bash .ci/run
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
      - uses: actions/checkout@v7
        with: { path: My Projects/hearsay }
      - uses: actions/setup-node@v7
        with: { node-version: 26, package-manager-cache: false }
      - run: npm run demo -- --once
      - run: npm test
