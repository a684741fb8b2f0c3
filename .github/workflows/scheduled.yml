# Runs the suites that take too long for every change.
name: Scheduled

on:
  schedule:
    - cron: "17 2 * * 0"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  suite:
    name: ${{ matrix.name }}
    strategy:
      fail-fast: false
      matrix:
        include:
          - {name: addresses, command: make test-addresses}
          - {name: races, command: make test-races}
          - {name: fuzz, command: make fuzz MINUTES=3}
          - {name: upgrade, command: make test-upgrade}
          - {name: simulator, command: make sim MINUTES=60}
          - name: chart
            command: |
              Sources/Scripts/setup.sh packages
              .ci/earlier.sh
              PATH=$PATH:/usr/share/miniconda/condabin make test-helm LAST_PROGRAMS=.build/last
    runs-on: ubuntu-24.04
    timeout-minutes: 240
    container:
      image: swift:6.3-bookworm
      # ci.yml gives the reasons for the first three options. The chart's tests install Helm and Kubernetes with the runner's conda.
      options: --privileged --init --volume /tmp --volume /usr/share/miniconda:/usr/share/miniconda
    steps:
      # Without git, the checkout would have no history, and therefore no earlier release.
      - run: apt-get -qq update && apt-get -qq install -y --no-install-recommends git make
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0
          persist-credentials: false
      # The checkout belongs to another user than the container's root.
      - run: git config --global --add safe.directory "$PWD"
      - run: ${{ matrix.command }}
      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: ${{ matrix.name }}
          include-hidden-files: true
          path: |
            .build/log
            .build/failed
            .build/addresses/reports
            .build/races/reports
            .build/fuzz/found
