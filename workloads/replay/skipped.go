package replay

import (
	"cmp"
	"maps"
	"slices"
)

// The reasons for skipping an operation that several places name.
const (
	skipScripted   skip = "called by a script, which is replayed itself"
	skipIdleScript skip = "a script that called nothing, or failed with NOSCRIPT"
	skipAdmin      skip = "administers the server"
	skipConnection skip = "belongs to its connection"
	skipNoClients  skip = "needs the connection of its client"
	skipCrossSlot  skip = "with keys in several slots"
	skipUnconfined skip = "may reach keys of others, which --overwrite allows"
)

// remedies says how to send the operations that are skipped for a reason.
var remedies = map[skip]string{
	skipConnection: "a replay keeps its connections open, unless --reconnect-every is given",
	skipNoClients:  "replay from files with the default driver",
	skipCrossSlot:  "replay on a standalone server, or give the keys a common hash tag",
	skipUnconfined: "replay on a local system, or accept that with --overwrite",
}

// Alteration is a way in which a command is sent otherwise than it was recorded.
type Alteration uint8

// The alterations. With those of a script, its calls are sent in its place.
const (
	ScriptUnknown    Alteration = iota // neither its text is known, nor does the target have it
	ScriptUnconfined                   // it may use keys without the prefix
	ScriptExpires                      // see Script.Expires
	ScriptCrossSlot                    // its keys are in several slots
	FoldedDatabase                     // its database became a prefix
	SharedConnection                   // its client is beyond Options.Clients
	GuessedID                          // it names a stream entry to which the target gives another ID
	Alterations                        // their number
)

// generalRemedy is the advice for a reason that remedies does not list.
const generalRemedy = "loadgen help replay-details lists what a replay does not send"

func (why skip) remedy() string { return cmp.Or(remedies[why], generalRemedy) }

// Omission describes the part of a trace that a replay did not send.
type Omission struct {
	Skipped, Of int64  // the skipped operations, and all that the trace's clients sent
	Reason      string // the most frequent reason, as in Counts.Skipped
	Remedy      string // advice for that reason
}

// Omitted sums up the skipped operations. The calls of a script do not count, since
// the script makes them again.
func (c *Counts) Omitted() Omission {
	o := Omission{Of: c.Read - c.Skipped[string(skipScripted)]}
	for _, reason := range slices.Sorted(maps.Keys(c.Skipped)) {
		if skip(reason) == skipScripted {
			continue
		}
		o.Skipped += c.Skipped[reason]
		if c.Skipped[reason] > c.Skipped[o.Reason] {
			o.Reason = reason
			o.Remedy = skip(reason).remedy()
		}
	}
	return o
}
