# Compares the redis-server of a pull request with that of its base branch. Copy
# this file to .github/workflows/, and replace OWNER/slotbench by your repository
# of slotbench.
name: benchmark
on: pull_request
permissions:
  contents: read
jobs:
  compare:
    runs-on: ubuntu-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
        with:
          path: after
      - uses: actions/checkout@v7
        with:
          path: before
          ref: ${{ github.event.pull_request.base.sha }}
      - uses: actions/checkout@v7
        with:
          path: slotbench
          repository: OWNER/slotbench
      - uses: actions/setup-go@v7
        with:
          go-version-file: slotbench/go.mod
          cache-dependency-path: slotbench/go.sum
      - name: Build
        run: |
          go build -C slotbench -o "$RUNNER_TEMP/bin/" ./cmd/loadgen
          echo "$RUNNER_TEMP/bin" >> "$GITHUB_PATH"
          make -C before -j2
          make -C after -j2
      - name: Compare
        run: |
          code=0
          sh slotbench/examples/ci/compare-servers.sh before/src/redis-server \
            after/src/redis-server --format markdown >> "$GITHUB_STEP_SUMMARY" || code=$?
          if [ "$code" = 4 ]; then
            echo "::warning::The runs cannot tell whether the limits hold."
            code=0
          fi
          exit "$code"
      - uses: actions/upload-artifact@v7
        if: always()
        with:
          name: comparison
          path: comparison
