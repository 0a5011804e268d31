# What must pass before anything lands. The steps are in .ci/run, so that they can
# be run anywhere.
name: ci
on:
  push:
    branches: [main]
  pull_request:
  workflow_call: # by release.yml
  schedule: # with --cold
    - cron: "53 1 * * *"
permissions:
  contents: read
concurrency:
  group: ci-${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}
jobs:
  test:
    runs-on: ubuntu-24.04 # its redis-server is 7.0, with which the reference server is compared
    timeout-minutes: 45
    strategy:
      fail-fast: false
      matrix:
        part: [newcomer, tests, checks]
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0 # the version of a package comes from the last tag
      - uses: actions/setup-go@v7
        id: go
        with:
          go-version: "1.27" # as in release.yml; the nightly jobs take the oldest, from go.mod
          check-latest: true
      - uses: actions/setup-node@v7
        with:
          node-version: "26"
      - uses: mamba-org/setup-micromamba@v3 # scripts/peers takes Valkey and the linters from conda-forge
      - uses: actions/cache@v6 # saved once for each set of dependencies and build flags
        if: github.event_name != 'schedule'
        with:
          path: /tmp/slotbench-ci
          key: ci-${{ matrix.part }}-${{ runner.arch }}-${{ steps.go.outputs.go-version }}-${{ hashFiles('go.sum', 'scripts/lint.d/go.sum', 'scripts/test.d/builds.sh') }}
      - name: Run .ci/run
        # scripts/peers needs root.
        run: |
          sudo git config --system --add safe.directory '*'
          sudo env "PATH=$PATH" CI_CACHE=/tmp/slotbench-ci .ci/run ${{ github.event_name == 'schedule' && '--cold' || '' }} --only ${{ matrix.part }}
      - name: Let the runner save the cache
        if: github.event_name != 'schedule'
        run: sudo chown -R "$USER" /tmp/slotbench-ci
  macos: # README's two commands, with cgo as a user has it
    runs-on: macos-15
    timeout-minutes: 60
    env:
      CGO_ENABLED: "1"
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-go@v7
        with:
          go-version: "1.27"
          check-latest: true
      - run: go run ./cmd/loadgen
      - run: ./scripts/test
      - run: brew install redis
      - run: go run ./cmd/loadgen local:redis
      - run: go clean -testcache && ./scripts/test
