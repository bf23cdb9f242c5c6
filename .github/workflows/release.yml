# Builds all that a user can download, and attaches it to the tag's release.
name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    container: python:3.14-slim-bookworm
    steps:
      - name: Install what the image lacks
        run: |
          apt-get update
          apt-get install --yes --no-install-recommends git libatomic1 make
          git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - name: Check that the tag names the version
        run: grep -Fx "__version__ = \"${GITHUB_REF_NAME#v}\"" src/raftchat/__init__.py
      - run: make release
      - uses: actions/upload-artifact@v4
        with:
          name: release
          path: dist/
          compression-level: 0
          retention-days: 1

  # A job of its own, so that no downloaded build tool runs with the right to write.
  publish:
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    permissions:
      contents: write
    env:
      GH_TOKEN: ${{ github.token }}
      GH_REPO: ${{ github.repository }}
    steps:
      - uses: actions/download-artifact@v4
        with:
          name: release
      - run: sha256sum --check --quiet SHA256SUMS
      - name: Attach the files to the release, which is created unless it exists
        run: |
          gh release view "$GITHUB_REF_NAME" >/dev/null 2>&1 ||
            gh release create "$GITHUB_REF_NAME" --verify-tag --notes "CHANGELOG.md lists the changes."
          gh release upload "$GITHUB_REF_NAME" --clobber ./*
