/*
Package keycopy copies keys from a running server or cluster, or from a file, to a server
or cluster. It can follow the changes of a running source, and find a moment at which
clients may switch to the target. [Copy] is the entry point.

# Design

The copy moves values, not commands. It reads a key with DUMP and writes it with RESTORE,
or in pieces if it is large. So source and target may have different products and
different slot maps, and copying a key twice does no harm. That makes one remedy enough
for nearly every doubt: mark the slots as stale, and read them again.

	check the sides ─► open the log ─► read the stale slots ─► establish ─► done
	                                       ▲         │             │
	                                       │         ▼             │
	                                       │  follow the changes   │
	                                       └─────────┴─────────────┘
	                                   either side may have lost keys

A pass reads the source once. At first, all slots are stale.

	source ──► sink ──► batches, by node of the target ──► writer ──► target
	                                                         └──► log

To follow a source, a watcher connects to each primary as a replica does. It takes only
the names of changed keys from the replication stream. A round then reads their present
values, and writes them like a pass.

To switch, the copy pauses the source's writes, copies the last changes, and establishes
that it is done while the pause still holds. The source ends that pause by itself, so a copy
that dies earlier cannot leave it paused. At the switch, the pause becomes a lasting one,
unless the copy leaves keys behind.

# Invariants

  - The copy writes no key to its source.
  - The log comes first. A key's name is in the log before the key is written, so a copy
    that is killed at any moment can be continued. A value that is replaced or deleted
    is saved before that, if the options ask for a snapshot.
  - The target's own keys are changed only as Options.OnConflict says. A name in the log
    does not make a key the copy's, since a client may have written it since. Before a key
    of a copy is overwritten, deleted or counted as unchanged, its value is compared with
    those in the log (authorship.go). That holds while it follows the source, too.
  - Nothing is guessed. A log continues only if the user names it, or if a checksum or an
    id is equal (findlog.go), and only with the same filters. An older save changes none of
    its keys without Replace (beginrun.go).
  - Without Options.Delete, a run deletes only keys that it has written itself, or whose
    deletion it follows (copying.mayDelete). A flush of the source ends it.
  - Keys are deleted in one place, copying.erase, and overwritten only as copying.judge
    says. Both count them.
  - An older value never overwrites a newer one: a round begins only when the previous
    round has written all its keys.
  - A key that the source lacks was not always deleted. After a restart or a failover of
    the source, the target may have its last copy, and keeps it (lineage.go, tidy.go).
  - The log may be wrong about the target after a restart or a failover there. The values
    of those slots are compared, and written again if they differ.
  - A target that holds the keys of others, and evicts, gets no more than fits (budget.go).
  - Unknown is not zero. What a server does not report is a known.Value. The copy finds it
    out in another way, or fails and names the entry of Options.Assume that would let it
    go on.
  - Success comes from reading the servers, not from having sent everything. The only way
    to it is copying.establish, which collects facts and lets the pure function judgeDone
    decide.

Keys arrive whole, but the keys of one transaction may arrive one after the other. The
target is consistent only at the switch, or if the source does not change.

# Files

Before the first write:

	checksides.go  refuses impossible copies; sameserver.go: one to its own source
	room.go        checks the target's memory
	inventory.go   compares functions, users and settings; databases.go: finds other databases
	advice.go      words the commands that refusals offer
	clocks.go      adjusts expiry times for clock skew

Reading and writing:

	pass.go      one reading of the source; lister.go, throttle.go and probe.go: its speed
	source.go    keys of running servers; fetch.go, gather.go, expiry.go: their values
	file.go      keys of RDB files; filelog.go and feed.go: of append-only files
	sink.go      picks keys and routes them; link.go: connections to the nodes
	write.go     writes batches; retry.go: keys that failed in one; pieces.go: large values
	budget.go    writes no more than fits
	tidy.go      deletes keys that the source has deleted

What the copy has written:

	journal.go     writes the log; copylog.go: its format; resume.go: reads it
	oldlogs.go     converts the logs of earlier releases
	findlog.go     finds the log of a source; beginrun.go: decides whether a run may begin
	copiedkeys.go  the keys in the log; history.go: their values
	authorship.go  finds keys that others have written since
	snapshot.go    saves replaced and deleted values; undo.go: checks them before a rollback

Following a source:

	follow.go   the rounds; round.go: one of them
	watcher.go  reads the changes of one node; changes.go: the names of changed keys
	switch.go   finds a moment for clients to switch

Deciding that it is done:

	completion.go   judges the facts; settle.go: reads them, and applies the remedies
	observe.go      watches both sides; primaries.go: what a node says of itself
	lineage.go      finds restarts and failovers
	keycount.go     counts and looks up the target's keys; replicas.go: those of its replicas
	renewedttls.go  copies keys that expired too early
	verify.go       compares source and target
*/
package keycopy
