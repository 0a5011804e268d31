# Tests a tag such as v1.2.3, and publishes its release with the packages of scripts/package.
name: release
on:
  push:
    tags: ["v[0-9]*"]
permissions:
  contents: read
jobs:
  test:
    uses: ./.github/workflows/ci.yml
  packages:
    needs: test
    permissions:
      contents: write # creates the release
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0 # the version of a package comes from the tag
          persist-credentials: false
      - uses: actions/setup-go@v7
        with:
          go-version: "1.27" # go.mod would give 1.27.0, without the later security fixes
          check-latest: true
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
      - name: Publish the release
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          # An immutable release takes no files once it is published.
          gh release view "$GITHUB_REF_NAME" >/dev/null 2>&1 || gh release create "$GITHUB_REF_NAME" --draft --verify-tag --generate-notes
          gh release upload "$GITHUB_REF_NAME" dist/* --clobber
          gh release edit "$GITHUB_REF_NAME" --draft=false
