name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  # Compiles and installs once. The other jobs unpack the result at the same path, where make finds it up to date.
  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    container: &container
      # As root on Debian, make installs the packages that are missing.
      image: python:3.14-slim-bookworm
      # Tests make network namespaces and mounts. They also kill nodes, whose orphans an init must reap.
      options: --privileged --init --shm-size=2g
    steps:
      # Without git, the checkout would be an archive with no history.
      - &prepare
        name: Install what the image lacks
        run: |
          apt-get update
          apt-get install --yes --no-install-recommends git libatomic1 make procps zstd
          git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - &node
        uses: actions/setup-node@v6
        with:
          node-version: 26
      - uses: actions/checkout@v4
        with:
          # The tests of upgrades build earlier releases from their commits.
          fetch-depth: 0
          persist-credentials: false
      - run: .ci/run released
      # An artifact keeps neither modes nor times, and make goes by the times.
      - run: tar --create --zstd --format=posix --file "$RUNNER_TEMP/build.tar.zst" .
      - uses: actions/upload-artifact@v4
        with:
          name: build
          path: ${{ runner.temp }}/build.tar.zst
          compression-level: 0
          retention-days: 1

  test:
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    container: *container
    strategy:
      fail-fast: false
      matrix:
        lanes: [checks+unit smoke slow, sim sweeps docs packaging, nodes, browser]
    steps:
      - *prepare
      - *node
      - uses: actions/download-artifact@v4
        with:
          name: build
      - run: tar --extract --zstd --file build.tar.zst && rm build.tar.zst
      - run: sh scripts/prerequisites build
      - run: .ci/run ${{ matrix.lanes }}
