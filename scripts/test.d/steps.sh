# shellcheck shell=bash disable=SC2154
# The steps of scripts/test --all. Each leaves its outcome in the folder $log, so a step
# that is killed or never begins cannot pass.

# step runs a command, and shows its output only if it fails. The exit code 3 means
# that a program for the step is not installed.
step() { # NAME COMMAND…
	local name=$1 began=$SECONDS outcome=FAIL TIMEFORMAT='%0U+%0S'
	shift
	{ time "$@" >"$log/$name" 2>&1; } 2>"$log/$name.cpu"
	case $? in
	0) outcome=ok ;;
	3) outcome=skip ;;
	esac
	printf '%-5s %-48s %5d s %6d s CPU\n' $outcome "$name" $((SECONDS - began)) $(($(<"$log/$name.cpu")))
	[ $outcome = ok ] || cat "$log/$name"
	touch "$log/$name.$outcome"
}

# loud_step is like step for a command whose output is shown as it comes.
loud_step() { # NAME COMMAND…
	local TIMEFORMAT="$1 took %0R s (CPU, with linking: %0U s user, %0S s system)"
	time "${@:2}"
	case $? in
	0) touch "$log/$1.ok" ;;
	3) touch "$log/$1.skip" ;;
	esac
}

# conclude fails unless each of the steps has passed, or was skipped where that is allowed.
conclude() { # NAME…
	local name failed=0
	for name; do
		[ ! -e "$log/$name.skip" ] || echo "SKIPPED: $name"
		[ -e "$log/$name.ok" ] || [[ -e $log/$name.skip && -z ${FORBID_SKIPS:-} ]] || { echo "FAILED: $name" && failed=1; }
	done
	[ $failed = 0 ] && echo "all passed in $SECONDS s"
}
