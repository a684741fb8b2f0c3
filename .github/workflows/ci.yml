name: CI

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:

permissions:
  contents: read

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    container:
      image: swift:6.3-bookworm
      # The tests make namespaces and mounts. Their Docker engines keep their data in /tmp, which therefore must not be an overlay.
      # The runner has cgroup v2, so the tests move this container's processes to a group of their own (Tests/Support/enable-cgroups.sh).
      options: --privileged --init --volume /tmp
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - run: apt-get -qq update && apt-get -qq install -y --no-install-recommends make
      - run: git config --global --add safe.directory "$PWD" && bash .ci/run
      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: logs
          include-hidden-files: true
          path: |
            .build/log
            .build/failed
