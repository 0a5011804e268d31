# Attaches the packages of scripts/package to the release of a tag such as v1.2.3.
name: release
on:
  push:
    tags: ["v[0-9]*"]
permissions:
  contents: write # creates the release
jobs:
  packages:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # the version of a package comes from the tag
          persist-credentials: false
      - uses: actions/setup-go@v5
        with:
          go-version-file: go.mod
          cache: false
      - name: Measure with this machine's package
        run: scripts/package --try
      - name: Make the packages
        env:
          MAINTAINER: ${{ vars.MAINTAINER }}
        run: |
          scripts/package
          cd dist
          sha256sum slotbench-* >SHA256SUMS
      - name: Attach them to the release
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          gh release view "$GITHUB_REF_NAME" >/dev/null 2>&1 || gh release create "$GITHUB_REF_NAME" --verify-tag --generate-notes
          gh release upload "$GITHUB_REF_NAME" dist/* --clobber
