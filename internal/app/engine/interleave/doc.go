/*
Package interleave lets several runs send their loads in short, alternating time
slices, so that the noise of a shared machine affects all of them alike. It decides
whose slice is next, which requests of a slice count, and whether the slices are long
enough for every system. It sends no load itself. Flags and records call a slice a
turn.

# Why

A machine's speed drifts over seconds: other processes come and go, and CPUs change
their clock. Two systems that are measured one after the other differ by that drift.
If they alternate every few milliseconds, both see the same machine.

The price is that a system rests between its slices. It begins each slice with cold
caches, and whatever lasts beyond the end of a slice is hidden in the rest: a stall, a
backlog, a used-up CPU quota. Most of this package deals with these two effects.

# Use

Each run is a side, with a goroutine of its own. For each start of the systems, an
experiment calls [Scheduler.Next], and gives each run a [Participant]. The run does
this:

	side := participant.Ready(system, watch)
	for side.HasSlices() {
		slice, err := side.Take(ctx) // waits for the other sides
		side.Begin(slice, &load)
		// send the load to slice.Sink, and wait for its last answer
		slice.End(lastAnswer)
		side.Pass(ctx, slice)
	}
	side.Finish(ctx)
	summary := side.Summary()

The experiment calls [Participant.Leave] when a run has ended, however it ended. After
all runs, [Scheduler.TooShort] says whether it must try again with longer slices.

# The order of slices

Slices form groups. In a group every side has one slice, in a random order that the
seed determines, so no side always follows the same other side. All slices of a group
have the same purpose:

	cold ──▶ warm-up ──▶ measured ──▶ endurance, if needed

Cold slices are discarded. Warm-up slices show how long requests are slower at the
beginning of a slice (coldstart.go). Only measured slices reach the recorder. An
endurance slice is much longer than the others, and shows whether a system is slower
without its rests.

A plan with one measured slice is whole: the systems run one after the other, and the
length of the slices is not judged.

# Which requests count

window.go leaves out the successful requests that were due in the cold beginning, and
shifts the timestamps of the others, so that the recorder sees one load without gaps.
noise.go shifts them back for the jitter probes, which count real time.

If an open loop is behind at the end of a slice, its next slice begins with the
requests that fell due meanwhile, and their latency counts from then. A rest must not
forgive a backlog: that would be coordinated omission.

# Whether slices are long enough

fit.go looks at how each slice has ended. Slices are too short for a system that
answers slowly, overruns its slices, or gains from its rests. The [TooShort] names the
length that would do. It ends all sides at once with [ErrTooShort], unless the user has
fixed the length; then the runs go on, and their records say that they are too short.

# Invariants

  - At most one side sends at a time. The right to send is a token that travels through
    the sides' channels. A side passes it on only after its last answer, so its
    requests never overlap another side's.
  - Only the side that has the token uses the Scheduler's position, cold beginnings, fit
    and tooShort. They need no lock, since the channel orders the accesses.
  - The first slice begins when all sides are ready, so no preload disturbs a slice.
  - All sides leave out a cold beginning of the same length: the longest that any side
    has shown. It is fixed before a side's first measured slice.
  - A slice has a backlog or a cold beginning, never both.
  - In a measured slice, no failed request is left out.
  - A window changes only between slices, when no worker runs. During a slice, each
    worker writes only its own counters.
  - No side waits forever: one that leaves with slices left ends the slices of all.
*/
package interleave
