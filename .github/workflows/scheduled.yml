# Runs the suites that take too long for every change. docs/develop/releasing.md describes the runner that the chart needs.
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
          - {name: released, command: make test-released}
          - {name: upgrade, command: make test-upgrade}
          - {name: simulator, command: make sim MINUTES=60}
    runs-on: ubuntu-24.04
    timeout-minutes: 240
    container:
      image: swift:6.3-bookworm
      # ci.yml gives the reasons for these options.
      options: --privileged --init --volume /tmp
    steps:
      # Without git, the checkout would have no history, and therefore no earlier release.
      - run: apt-get -qq update && apt-get -qq install -y --no-install-recommends git make
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0
          persist-credentials: false
      # The tests of the last release clone the checkout, for which git also checks the owner of .git.
      - run: for folder in "$PWD" "$PWD/.git"; do git config --global --add safe.directory "$folder"; done
      - run: ${{ matrix.command }}
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: ${{ matrix.name }}
          include-hidden-files: true
          path: |
            .build/log
            .build/failed
            .build/addresses/reports
            .build/races/reports
            .build/fuzz/found
            .build/released/*/.build/failed

  chart:
    # Without a suitable runner the job fails, so that a green run always includes the chart.
    runs-on: ${{ vars.CHART_RUNNER || 'ubuntu-24.04' }}
    timeout-minutes: 240
    steps:
      - name: Check the runner
        run: |
          if [ -f /sys/fs/cgroup/cgroup.controllers ] || [ "$(id -u)" != 0 ]; then
            echo "the chart's tests need root and cgroup v1: set the repository's variable CHART_RUNNER to the label of such a runner"
            exit 1
          fi
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0
          persist-credentials: false
      - run: Sources/Scripts/setup.sh packages && .ci/earlier.sh last
      - run: make test-helm LAST_PROGRAMS=.build/last
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: chart
          include-hidden-files: true
          path: |
            .build/log
            .build/failed
