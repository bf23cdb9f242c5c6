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
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    container:
      # As root on Debian, make installs the packages that are missing.
      image: debian:12
      # Tests make network namespaces and mounts. They also kill nodes, whose orphans an init must reap.
      options: --privileged --init --shm-size=2g
    steps:
      # Without git, the checkout would be an archive with no history.
      - name: Install what the image lacks
        run: |
          apt-get update
          apt-get install --yes --no-install-recommends ca-certificates git make procps
          git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v4
        with:
          # The tests of upgrades build earlier releases from their commits.
          fetch-depth: 0
          persist-credentials: false
      - run: .ci/run
