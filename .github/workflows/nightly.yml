# The long suites in full, with random seeds for the property tests, the simulations and the fuzzer.
name: Nightly
on:
  schedule: [{ cron: "17 2 * * *" }]
  workflow_dispatch:
permissions: { contents: read }
jobs:
  nightly:
    if: github.event_name == 'workflow_dispatch' || !github.event.repository.fork
    runs-on: ubuntu-latest
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v5
        with: { fetch-depth: 0 }
      - uses: actions/setup-node@v5
        with: { node-version: 24, package-manager-cache: false }
      - uses: actions/setup-go@v6
        with: { go-version: stable, cache: false }
      # sudo has a PATH of its own, without Node.js and Go.
      - run: sudo env "PATH=$PATH" bash .ci/run nightly
