# Runs every long trial in its short form, so that none stops working unnoticed,
# and the checks that are too long or too sensitive for each commit.
name: trials
on:
  schedule:
    - cron: "23 2 * * *"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  newcomer: # with Go's default flags; a long test that needs a real server and does not skip fails here
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-go@v7
        with:
          go-version-file: go.mod
      - run: scripts/newcomer --long
  redis8: # the short tests of a user whose redis-server is a current Redis
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-go@v7
        with:
          go-version-file: go.mod
      - uses: mamba-org/setup-micromamba@v3
      - run: micromamba create --yes --quiet --prefix "$RUNNER_TEMP/redis" --channel conda-forge 'redis-server>=8'
      - run: PATH="$RUNNER_TEMP/redis/bin:$PATH" ./scripts/test
  portable: # the code for macOS, with all real servers
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-go@v7
        with:
          go-version-file: go.mod
      - uses: actions/setup-node@v7
        with:
          node-version: "26"
      - uses: mamba-org/setup-micromamba@v3
      - run: sudo env "PATH=$PATH" scripts/peers
      - run: scripts/portable
  race: # all short tests, also those that .ci/run leaves out under the race detector
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-go@v7
        with:
          go-version-file: go.mod
      - uses: actions/setup-node@v7
        with:
          node-version: "26"
      - uses: mamba-org/setup-micromamba@v3
      - run: sudo env "PATH=$PATH" scripts/peers
      - run: scripts/test --race
        env:
          FORBID_SKIPS: "1"
  staging: # the whole table of commands, of which .ci/run has a part
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-go@v7
        with:
          go-version-file: go.mod
      - uses: actions/setup-node@v7
        with:
          node-version: "26"
      - uses: mamba-org/setup-micromamba@v3
      - run: sudo env "PATH=$PATH" scripts/peers
      - run: scripts/trials staging
  fuzz: # the date chooses the targets, so each night continues where the last one stopped
    runs-on: ubuntu-24.04
    timeout-minutes: 100
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-go@v7
        with:
          go-version-file: go.mod
      - run: scripts/trials fuzz -for 1h -each 2m
      - uses: actions/upload-artifact@v7
        if: failure()
        with:
          name: fuzz-inputs
          path: "**/testdata/fuzz/"
  vulnerabilities: # known ones, in the code that the programs can reach
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-go@v7
        with:
          go-version: "1.27" # the Go that builds the releases
          check-latest: true
      - run: go run golang.org/x/vuln/cmd/govulncheck@v1.11.0 ./cmd/...
  short:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-go@v7
        with:
          go-version-file: go.mod
      - uses: actions/setup-node@v7
        with:
          node-version: "26"
      - uses: mamba-org/setup-micromamba@v3
      - name: Install servers, clients and validators
        run: |
          sudo env "PATH=$PATH" scripts/peers
          micromamba create --yes --quiet --prefix "$RUNNER_TEMP/validators" --channel conda-forge \
            actionlint docker-compose kubernetes-client
          echo "$RUNNER_TEMP/validators/bin" >> "$GITHUB_PATH"
      - name: Run the trials
        run: scripts/trials -short -logs "$RUNNER_TEMP/logs"
        env:
          CHROMIUM: /usr/bin/google-chrome
          FORBID_SKIPS: "1"
      - name: Check the assertions about real time
        run: scripts/trials timing
        env:
          FORBID_SKIPS: "1"
      - uses: actions/upload-artifact@v7
        if: always()
        with:
          name: logs
          path: ${{ runner.temp }}/logs
