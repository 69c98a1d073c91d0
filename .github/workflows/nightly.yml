# The nightly stage, and exploration with random seeds. A finding of exploration fails its own job, and blocks nothing.
name: Nightly
on:
  schedule: [{ cron: "17 2 * * *" }]
  workflow_dispatch:
permissions: { contents: read }
jobs:
  run:
    strategy: { fail-fast: false, matrix: { stage: [nightly, explore] } }
    name: ${{ matrix.stage }}
    if: github.event_name == 'workflow_dispatch' || !github.event.repository.fork
    runs-on: ubuntu-latest
    container:
      image: debian:12
      # The suites create namespaces, wait for orphaned processes to be reaped, and listen on ::1.
      options: --privileged --init --shm-size 1g --sysctl net.ipv6.conf.all.disable_ipv6=0
    env: { DEBIAN_FRONTEND: noninteractive, LANG: C.UTF-8 }
    timeout-minutes: 240
    steps:
      # Without git, the checkout would have no history. The suites install their own servers.
      - name: Install system packages
        run: |
          apt-get update
          apt-get install -y --no-install-recommends ca-certificates git netbase procps
      - uses: actions/checkout@v7
        with: { fetch-depth: 0 }
      - uses: ./.github/actions/prerequisites
      - run: bash .ci/run ${{ matrix.stage }}
