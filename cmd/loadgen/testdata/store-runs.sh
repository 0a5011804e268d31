#!/usr/bin/env bash
# Makes the records in stored/ by real runs, for TestEveryCommandReports. It needs loadgen,
# redis-server and redis8-server in PATH. Afterwards, run the test with
# -rewrite, and read the changes of reports/.
set -euo pipefail
stored=$(realpath "$(dirname "$0")/stored")
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"

text='=1+<u>|*x*' # outputtest.UserText
cat >workload.yaml <<END
name: "$text"
keys: 1200
slot: 1234
value_size: "1024"
popularity: {kind: uniform}
families:
  - {name: slot, key: "migrate:{%[slot]s}:%d", share: 200, weight: 10}
  - {name: background, key: "background:%d", share: 1000, weight: 90}
operations:
  - {command: GET, name: "$text", weight: 80}
  - {command: SET, weight: 20}
events:
  - at=1s migrate slots=1234-1234
  - at=2s migrate slots=1234-1234 for=300ms
END

store() { # NAME FLAG…
	loadgen run -w workload.yaml --warmup 500ms --duration 4s --interval 2s --label "note=$text" --label commit=4f2a91c \
		--files=false --out "$1" "${@:2}" || [ $? = 3 ] # 3: the gate has not passed
	mkdir -p "$stored/$1"
	gzip -9n <"$1/run.json" >"$stored/$1/run.json.gz"
}

store run --rate 5000 --strategy atomic --gate 'p99 < 10us'
store before --rate 0 --connections 2 --target local:redis
store after --rate 0 --connections 2 --target local:redis --binary redis8-server
store pipelined --rate 0 --connections 2 --target local:redis --pipeline 4
