package report

import (
	"fmt"
	"math"

	"slotbench/internal/base/dist"
	"slotbench/internal/keys/footprint"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/text/human"
)

// Totals holds the first fields of every report on a keyset.
type Totals struct {
	Inputs  []string `json:"inputs"`
	Partial bool     `json:"partial"` // the inputs were not read to their end

	Keys     uint64 `json:"keys"`
	Bytes    uint64 `json:"bytes"` // the total length of the names if the inputs contain no sizes
	Ops      uint64 `json:"ops"`
	HasBytes bool   `json:"bytes_told"` // the inputs contain bytes
	HasOps   bool   `json:"ops_told"`   // the inputs contain operations

	Servers []footprint.Server `json:"servers,omitempty"` // the memory of running servers

	opsAreMicros bool
}

// TotalsOf returns the totals of a summary.
func TotalsOf(s *keyset.Summary) Totals {
	return Totals{s.Names, s.Partial, s.Keys, s.Bytes, s.Ops, s.HasBytes, s.HasOps, s.Servers(), s.OpsAreMicros}
}

// OpsAreTime reports whether Ops are microseconds of CPU time.
func (t *Totals) OpsAreTime() bool { return t.opsAreMicros }

// Loads returns the cells for some keys with their bytes and operations. What the inputs
// lack is empty.
func (t *Totals) Loads(keys, bytes, ops uint64) []human.Cell {
	return []human.Cell{
		human.Value("keys", keys, human.Count),
		If(t.HasBytes, human.Value("memory_bytes", bytes, human.Count)),
		t.WithOps(If(t.HasOps, human.Shown(human.Count(ops))), "", float64(ops)),
	}
}

// WithOps adds the columns requests and cpu_us to a cell, and fills the one that the
// operations of the inputs are. The qualifier, such as "_before", is part of both names.
func (t *Totals) WithOps(c human.Cell, qualifier string, ops float64) human.Cell {
	return c.With("requests"+qualifier, Known(ops, t.HasOps && !t.opsAreMicros)).With("cpu"+qualifier+"_us", Known(ops, t.opsAreMicros))
}

// NoKeys is the text of a report on an empty keyset.
const NoKeys = "There are no keys."

// MaxNodeRows is the largest number of nodes in a table. If there are more, the
// table shows the fullest.
const MaxNodeRows = 48

// BytesError returns the margin of error (95 % confidence) of a byte total that
// was estimated from a sample.
func BytesError(s *keyset.Summary) float64 { return dist.Normal95 * math.Sqrt(s.BytesVariance) }

// describeSample returns a sentence that says how accurate estimated sizes are.
func describeSample(s *keyset.Summary) string {
	text := "Very long collections were measured from a part of their elements"
	if s.NoSizes != "" {
		text = "Without MEMORY USAGE, sizes are estimated from the values"
	}
	if bytesError := BytesError(s); s.Bytes > 0 && bytesError > 0 {
		text += fmt.Sprintf(": in total, bytes are accurate to ± %s", human.Percent(bytesError/float64(s.Bytes)))
	}
	if s.MayReplicate() {
		text += ". --replication reads every element"
	}
	return text + "."
}

// Share returns part divided by all, or 0 if all is 0.
func Share(part, all uint64) float64 {
	if all == 0 {
		return 0
	}
	return float64(part) / float64(all)
}

// MinShownIdleSeconds is the shortest idle time that a table shows unasked.
const MinShownIdleSeconds = 600

// Idle formats the time since a key's last use. From MinShownIdleSeconds on it is
// never in seconds, so that a column does not mix them with minutes.
func Idle(seconds uint64) string {
	if seconds == 0 {
		return "0 s"
	}
	if seconds >= MinShownIdleSeconds && seconds < 3600 {
		return fmt.Sprintf("%.1f min", float64(seconds)/60)
	}
	return human.Seconds(float64(seconds))
}
