follow() { :; } # a configuration names the nodes, so no replica takes over by itself

ADMIN_SHIFT=${ADMIN_SHIFT:-0}
WAIT=${WAIT:-30} # seconds that a migration may take to connect
case $* in
'') allow_lost_writes='' ;;
--allow-lost-writes) allow_lost_writes=yes ;;
*) unlock; fail "$*: the only argument of this script is --allow-lost-writes" ;;
esac

# replicas prints a line for each replica of each primary: R PRIMARY ID IP PORT HEALTH.
# A configuration must name them all, because it removes the others.
replicas() {
	i=0
	while [ "$i" -lt "$NODES" ]; do
		shards=$(at "$i" CLUSTER SHARDS </dev/null 2>&1 | tr -d '\r')
		case $shards in slots*) break ;; esac
		i=$((i + 1))
	done
	printf '%s\n' "$shards" | awk '
	function put() { for (i = 1; i <= many; i++) print "R", primary, list[i]; many = 0; primary = "" }
	$0 == "slots" { put(); next }
	$0 == "id" || $0 == "ip" || $0 == "port" || $0 == "role" || $0 == "health" || $0 == "endpoint" || $0 == "replication-offset" {
		name = $0; getline; is[name] = $0
		if (name == "health") { if (is["role"] == "master") primary = is["id"]; else list[++many] = is["id"] " " is["ip"] " " is["port"] " " is["health"] }
	}
	END { put() }'
}

# hidden prints, in the same form, the replicas that only their primary names, because
# the configuration hides them from clients.
hidden() { # output of replicas
	i=0
	while [ "$i" -lt "$NODES" ]; do
		of=$(id "$i")
		at "$i" INFO replication </dev/null 2>&1 | tr -d '\r' | sed -n 's/^slave[0-9]*:ip=\([^,]*\),port=\([0-9]*\).*/\1 \2/p' | while read -r ip port; do
			case $1 in *" $ip $port "*) continue ;; esac
			id=$($CLI -h "$ip" -p "$port" --no-auth-warning CLUSTER MYID </dev/null 2>&1 | tr -d '\r') || :
			case $id in
			'' | *' '*) echo "replica $ip:$port does not say its id, and is left out of the configuration: $id" >&2 ;;
			*) echo "R $of $id $ip $port hidden" ;;
			esac
		done
		i=$((i + 1))
	done
}

# config prints a configuration in which the slots of some moves, "FROM>TO ...", have
# their new owner. With "open", they have their old owner, and all moves are listed as
# migrations.
config() {
	{ printf '%s\n%s\n' "$STATE" "$REPLICAS"; printf '%s\n' "$TODO" | sed 's/^/T /'; } | awk -v moved=" $1 " -v shift="$ADMIN_SHIFT" '
	function node(id, ip, port, health) { return "{\"id\":\"" id "\",\"ip\":\"" ip "\",\"port\":" port (health == "" || health == "online" ? "" : ",\"health\":\"" health "\"") "}" }
	function ranges(list, text, many, i, end, k, parts) {
		many = split(list, parts, ",")
		for (i = 1; i <= many; i++) { k = split(parts[i], end, "-"); text = text (i > 1 ? "," : "") "{\"start\":" end[1] ",\"end\":" end[k] "}" }
		return "[" text "]"
	}
	function give(list, to, many, i, end, k, parts, s) {
		many = split(list, parts, ",")
		for (i = 1; i <= many; i++) { k = split(parts[i], end, "-"); for (s = end[1] + 0; s <= end[k] + 0; s++) owner[s] = to }
	}
	$1 == "N" {
		id[nodes = $2] = $3; at = $4; sub(/[@,].*/, "", at)
		port[$2] = ip[$2] = at; sub(/.*:/, "", port[$2]); sub(/:[0-9]+$/, "", ip[$2])
		for (i = 11; i <= NF; i++) give($i, $2)
	}
	$1 == "R" { replicas[$2] = replicas[$2] (replicas[$2] == "" ? "" : ",") node($3, $4, $5, $6) }
	$1 == "T" && NF > 3 {
		if (moved == " open ") migrations[$2] = migrations[$2] (migrations[$2] == "" ? "" : ",") "{\"node_id\":\"" id[$3] "\",\"ip\":\"" ip[$3] "\",\"port\":" port[$3] + shift ",\"slot_ranges\":" ranges($4) "}"
		else if (index(moved, " " $2 ">" $3 " ")) give($4, $3)
	}
	END {
		for (s = 0; s < 16384; s++) {
			if (!(s in owner)) continue
			o = owner[s]
			if (!(o in last)) own[o] = s
			else if (last[o] != s - 1) own[o] = own[o] "-" last[o] "," s
			last[o] = s
		}
		for (i = 0; i <= nodes; i++) {
			printf "%s{\"slot_ranges\":%s,\"master\":%s,\"replicas\":[%s]", i ? "," : "[", i in last ? ranges(own[i] "-" last[i]) : "[]", node(id[i], ip[i], port[i]), replicas[id[i]]
			printf "%s}", migrations[i] == "" ? "" : ",\"migrations\":[" migrations[i] "]"
		}
		print "]"
	}'
}

# claimed_twice names a slot that two nodes call their own, unless an earlier run has left
# a migration between them half closed.
claimed_twice() {
	printf '%s\n' "$STATE" | awk -v resumed="$resumed" -v todo="$(printf '%s\n' "$TODO" | tr '\n' ';')" '
	BEGIN {
		for (m = split(todo, moves, ";"); m > 0; m--)
			if (split(moves[m], w, " ") > 3 && index(resumed, " " w[1] " "))
				for (i = split(w[3], parts, ","); i > 0; i--) {
					k = split(parts[i], end, "-")
					for (s = end[1] + 0; s <= end[k] + 0; s++) closing[s, w[1], w[2]] = closing[s, w[2], w[1]] = 1
				}
	}
	$1 == "N" {
		for (i = 11; i <= NF; i++) {
			k = split($i, end, "-")
			for (s = end[1] + 0; s <= end[k] + 0; s++) {
				if (s in owner && !((s, owner[s], $2) in closing)) { print "nodes " owner[s] " and " $2 " both own slot " s; exit }
				owner[s] = $2
			}
		}
	}'
}

# push gives all nodes the same configuration. Nodes that only receive slots get it
# first, because a source waits half a second if its destination is not prepared.
push() { # configuration
	i=0 later=''
	while [ "$i" -lt "$NODES" ]; do
		if printf '%s\n' "$TODO" | grep -q "^$i "; then later="$later $i"; else give "$i" "$1"; fi
		i=$((i + 1))
	done
	for i in $later; do give "$i" "$1"; done
	printf '%s\n' "$REPLICAS" | while read -r _ _ id ip port _; do
		[ -z "$id" ] || [ "$($CLI -h "$ip" -p "$port" --no-auth-warning DFLYCLUSTER CONFIG "$1" </dev/null 2>&1)" = OK ] ||
			echo "replica $id ($ip:$port) did not take the configuration: push it there when it is back" >&2
	done
}
give() { # node configuration; nodes that have begun these migrations keep theirs
	case "$resumed" in *" $1 "*) ;; *) say "$1" DFLYCLUSTER CONFIG "$2" ;; esac
}

# status prints the migrations of a node: FROM>TO STATE in|out ERROR. A line that begins
# with "!" is a migration that is not in this plan, or an error.
status() {
	{ printf '%s\n' "$STATE"; printf '%s\n' "$TODO" | sed 's/^/T /'; echo S; at "$1" DFLYCLUSTER SLOT-MIGRATION-STATUS </dev/null 2>&1 | tr -d '\r' | awk NF; } | awk -v me="$1" '
	!status && $1 == "N" { node[$3] = $2; next }
	!status && $1 == "T" { slots[$2 ">" $3] = $4; next }
	$0 == "S" && !status { status = 1; next }
	!status { next }
	{ field[++n] = $0 }
	n == 1 && $0 !~ /^(in|out)$/ { print "!" $0; exit }
	n == 6 {
		n = 0; list = field[6]; gsub(/\], \[/, ";", list); gsub(/, /, "-", list); gsub(/[][]/, "", list); gsub(/;/, ",", list)
		many = split(list, parts, ","); list = ""
		for (i = 1; i <= many; i++) { split(parts[i], end, "-"); list = list (i > 1 ? "," : "") end[1] (end[2] == end[1] ? "" : "-" end[2]) }
		way = field[1] == "out" ? me ">" node[field[2]] : node[field[2]] ">" me
		if (slots[way] != list) print "!" field[1] " " field[2] " " field[3] " " list
		else print way, field[3], field[1], field[5]
	}'
}

# settle waits until every migration has ended or cannot connect. Then it makes the new
# nodes the owners of the slots that have arrived.
settle() {
	waited=0 moved='' stuck=''
	while :; do
		all=$(printf '%s\n' "$TODO" | cut -d' ' -f1 | sort -u | while read -r i; do [ -z "$i" ] || status "$i"; done | grep ' out \|^!') || :
		case $all in *!* | *FATAL*) fail "DFLYCLUSTER SLOT-MIGRATION-STATUS: $all" ;; esac
		moved=$(printf '%s\n' "$all" | awk '$2 == "FINISHED" { printf "%s ", $1 }')
		busy=$(printf '%s\n' "$all" | awk '$2 == "SYNC"')
		stuck=$(printf '%s\n' "$all" | awk 'NF && $2 != "FINISHED" && $2 != "SYNC"')
		[ "$(echo $moved | wc -w)" -lt "$(printf '%s\n' "$TODO" | grep -c .)" ] || break
		[ -n "$busy" ] || waited=$((waited + 1))
		[ "$waited" -lt $((WAIT * 5)) ] || break
		sleep 0.2
	done
	case $all in *'finalization time out'*)
		echo 'warning: acknowledged writes may have been lost: a source could not pause all clients to hand slots over ("finalization time out")' >&2 ;;
	esac
	resumed=''
	push "$(config "$moved")"
	moving=''
	[ "$(echo $moved | wc -w)" -eq "$(printf '%s\n' "$TODO" | grep -c .)" ] || fail "some slots stay where they were, since their migration did not connect within $WAIT s: ${stuck:-no status}
Migrations go to the port above plus ADMIN_SHIFT ($ADMIN_SHIFT): that must be the destination's admin port or its ordinary one. Then run this script again."
}

# holds_others succeeds unless a node lists all its keys, and each is slotbench's own: a
# lock, or a key under a prefix that a run has chosen. An empty line stands for a failure.
holds_others() { # node
	[ "$(at "$1" DBSIZE </dev/null 2>&1)" != 0 ] || return 1
	{ at "$1" --scan </dev/null || echo; } 2>/dev/null |
		grep -qv -e '^slotbench:[^:]*:' -e '^{slotbench}:balance$' -e '{slotbench}:run$'
}

# spare_others ends the script if the migrations could lose the writes of an application.
spare_others() {
	i=0
	while [ "$i" -lt "$NODES" ]; do
		if holds_others "$i"; then
			unlock
			fail "nothing was moved: a migration on Dragonfly can lose acknowledged writes, and $(name "$i") holds keys that are not slotbench's, or cannot list its keys.
Run this script with the argument --allow-lost-writes if nobody writes while the slots move, or if such writes may be lost."
		fi
		i=$((i + 1))
	done
	echo "warning: $LOSS" >&2 # an application may still begin to write
}

leave() {
	code=$?
	trap - EXIT
	[ -n "$moving" ] || exit "$code"
	trap 'echo "migrations are open: run this script again, which closes them" >&2; exit 130' INT TERM HUP
	echo "ending early: waiting for the migrations that have begun, to close them" >&2
	(settle) || echo "migrations are open: run this script again, which closes them" >&2
	exit "$code"
}

check
REPLICAS=$(replicas)
REPLICAS=$REPLICAS$NL$(hidden "$REPLICAS") moving='' resumed=' '
i=0
while [ "$i" -lt "$NODES" ]; do
	found=$(status "$i")
	case $found in
	'') ;;
	*'!'*) fail "$(name "$i") has a migration that is not of this plan: ${found#*!}
Once it has FINISHED, its destination takes the writes: push the configuration that makes it the owner (DFLYCLUSTER CONFIG, to every node) before you move anything else." ;;
	*) resumed="$resumed$i " ;;
	esac
	i=$((i + 1))
done
[ "$LEFT" -eq 0 ] || twice=$(claimed_twice)
[ -z "${twice:-}" ] || fail "$twice: one of them has missed a configuration.
A node deletes the keys of the slots that a configuration takes from it, so none is pushed. Compare CLUSTER NODES on all nodes, and push the right one to those that missed it. The slots of a FINISHED migration (DFLYCLUSTER SLOT-MIGRATION-STATUS) belong to its destination."
if [ "$LEFT" -gt 0 ]; then
	# Migrations that an earlier run has begun must be closed in any case.
	[ -n "$allow_lost_writes" ] || [ "$resumed" != ' ' ] || spare_others
	trap leave EXIT
	trap 'exit 130' INT
	trap 'exit 143' TERM HUP
	moving=yes
	push "$(config open)"
	settle
fi
