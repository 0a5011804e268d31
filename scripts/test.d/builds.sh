# shellcheck shell=bash
# Sets one set of build flags for .ci/run and scripts/test --all, so that programs, tests,
# linters and packages are compiled only once. With -trimpath, copies of this folder share
# the results too.
#
# Debug information takes 15 % of the compiler's time, and inlining 20 % or more. So
# inlining is off (-l), except where tests count allocations or compute much.
inlined=(internal/{base,keys,load,redis}/... server/... workloads/... results results/compare targets/{wire,null})

quick_builds() {
	local module pattern
	module=$(go list -m)
	GOFLAGS="$(go env GOFLAGS) -trimpath -ldflags=-w '-gcflags=all=-l -dwarf=false'"
	for pattern in std honnef.co/go/tools/... golang.org/x/tools/... "${inlined[@]/#/$module/}"; do
		GOFLAGS+=" -gcflags=$pattern=-dwarf=false"
	done
	export GOFLAGS CGO_ENABLED=0 GOGC=400
}
