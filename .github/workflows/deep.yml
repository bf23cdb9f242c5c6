# CI only samples many tests, so a rare failure can land. This runs all of them.
name: Deep tests

on:
  schedule:
    - cron: "17 3 * * 0"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    container:
      image: python:3.14-slim-bookworm
      # Tests make network namespaces and mounts. They also kill nodes, whose orphans an init must reap.
      options: --privileged --init --shm-size=2g
    strategy:
      fail-fast: false
      matrix:
        lanes: [deep fresh deep-sim, deep-sweeps package-test, deep-nodes, deep-browser]
    steps:
      - name: Install what the image lacks
        run: |
          apt-get update
          apt-get install --yes --no-install-recommends git libatomic1 make procps
          git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      - uses: actions/checkout@v4
        with:
          # The tests of upgrades build earlier releases from their commits.
          fetch-depth: 0
          persist-credentials: false
      - run: make test-deep LANES="${{ matrix.lanes }}"
