#!/usr/bin/env bash
# Runs BullMQ on the reference server and on redis-server, side by side and with
# the same seeds, and counts jobs that were left or doubled. In each run, slots
# move and a primary is killed; see bullmq.mjs. Fails if the reference server has
# more such jobs than redis-server, or if a run ends early.
#
#   scripts/trials clients bullmq [MINUTES]    without MINUTES, one run
#
# Needs node, npm, redis-server and redis-cli. BULLMQ and IOREDIS set the versions
# to fetch. CLIENTS_PACKAGES may name a folder that already has them, and SERVER a
# reference server that is already built.
set -euo pipefail
cd "$(dirname "$0")/../../../.."
minutes=${1:-0}
[[ $minutes =~ ^[0-9]+$ ]] || { echo "scripts/trials clients bullmq: $minutes is not a number of minutes" >&2; exit 2; }
for program in node npm redis-server redis-cli; do
	command -v $program >/dev/null || { echo "$program not found; scripts/peers installs it" >&2; exit 2; }
done
work=$(mktemp -d)
running=()
finish() {
	kill "${running[@]}" 2>/dev/null || true
	wait
	rm -rf "$work"
}
trap finish EXIT

if [ -z "${CLIENTS_PACKAGES:-}" ]; then
	export CLIENTS_PACKAGES=$work/packages
	npm install --prefix "$CLIENTS_PACKAGES" --no-audit --no-fund --loglevel error "bullmq@${BULLMQ:-6}" "ioredis@${IOREDIS:-6}" >/dev/null
fi
if [ -z "${SERVER:-}" ]; then
	SERVER=$work/server
	scripts/trials.d/trial/build "$work" server
fi

format='%-10s %5s %7s %7s %5s %8s %8s\n'
# shellcheck disable=SC2059 # the format is a constant
row() { printf "$format" "$@"; }
row server seed added failed left doubled 'down ms'
code=0
end=$((SECONDS + 60 * minutes))
for ((seed = 1; seed == 1 || SECONDS < end; seed++)); do
	node scripts/trials.d/shell/clients.d/bullmq.mjs "$SERVER" $seed >"$work/reference" &
	running=($!)
	node scripts/trials.d/shell/clients.d/bullmq.mjs redis-server $seed >"$work/redis" &
	running+=($!)
	for pid in "${running[@]}"; do wait "$pid" || code=1; done
	running=()
	for name in reference redis; do
		IFS=$'\t' read -r added failed left doubled down errors <"$work/$name" || { echo "$name: run $seed ended early"; continue; }
		row $name $seed "$added" "$failed" "$left" "$doubled" "$down" | tee -a "$work/rows"
		[ $((left + doubled)) = 0 ] || echo "    errors: $errors"
	done
done

awk -v format="$format" '
	{ runs[$1]++; added[$1] += $3; failed[$1] += $4; left[$1] += $5; doubled[$1] += $6; down[$1] += $7 }
	END {
		printf "\n" format, "sums", "runs", "added", "failed", "left", "doubled", "mean ms"
		for (name in runs) printf format, name, runs[name], added[name], failed[name], left[name], doubled[name], int(down[name] / runs[name])
		exit left["reference"] > left["redis"] || doubled["reference"] > doubled["redis"]
	}' "$work/rows" || code=1
[ $code = 0 ]
