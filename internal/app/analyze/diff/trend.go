package diff

import (
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"strings"
	"time"

	"slotbench/internal/app/analyze/size"
	"slotbench/internal/base/unpack"
	"slotbench/internal/redis/slot"
	"slotbench/internal/text/human"
	"slotbench/internal/text/shell"
)

// maxShare limits the growth that a report may lead to.
const maxShare = 1e6

// Extend reads a Report in JSON, and returns the growth of its new keyset if it
// goes on for some time, by the same number of bytes a day, as far as its Trend allows.
func Extend(text []byte, horizon time.Duration) (size.Growth, error) {
	r := &Report{}
	var none size.Growth
	text, err := unpack.DecodeText(text)
	if err != nil {
		return none, err
	}
	err = json.Unmarshal(text, r)
	switch {
	case err != nil || r.Version < 1:
		return none, errors.New("want the output of " + shell.Program("analyze") + " diff --format json")
	case r.Version > Version:
		return none, fmt.Errorf("a report of version %d, and this analyze reads up to %d: update it", r.Version, Version)
	case r.Seconds <= 0:
		return none, errors.New("the report lacks the time between its keyspaces: make it again with --interval")
	case r.Unit != "bytes" || r.New.realBytes() <= 0:
		return none, errors.New("the report has no sizes")
	}
	if r.Version < Version {
		if err := r.convert(text); err != nil {
			return none, fmt.Errorf("the report is damaged: %w", err)
		}
	}
	times := horizon.Seconds() / r.Seconds
	g := size.Growth{
		Share: max(0, r.Growth) * times / r.New.realBytes(),
		From:  fmt.Sprintf("%s in %s, continued for %s", r.signed(r.Growth), span(r.Seconds), span(horizon.Seconds())),
	}
	if t := r.Trend; t != nil {
		g.Share = max(0, t.bytesAfter(horizon.Seconds(), r.Seconds)) / r.New.realBytes()
		if math.Abs(r.Growth-t.Lasting.Bytes) > notableTrend*math.Abs(r.Growth) {
			g.From = fmt.Sprintf("of %s in %s, it continues %s for %s", r.signed(r.Growth), span(r.Seconds),
				r.signed(t.Lasting.Bytes), span(horizon.Seconds()))
			text := fmt.Sprintf("The growth leaves out what cannot go on, such as keys that expire: %s.", g.From)
			if ending := t.endingBytes(); ending > 0 {
				text += fmt.Sprintf(" %s are continued until their keys expire.", r.signed(ending))
			}
			g.Notices.Add(partlyContinued.New(text))
		}
	}
	if t := r.Trend; t != nil && t.renamedBytes() > notableTrend*float64(r.New.Bytes) {
		g.Notices.Add(t.renamedNotice())
	}
	if o := r.Outside; o != nil && o.Lasting > 0 && o.Servers > 0 {
		g.NodeBytes = o.Lasting / float64(o.Servers) * times
		g.Notices.Addf(outsideContinued, "Outside its keys, each node gains %s, as used_memory did.", human.Bytes(g.NodeBytes))
	}
	g.Remark = human.Clean(strings.Join(g.Notices.Texts(), " "))
	for _, text := range r.doubts() {
		g.Notices.Addf(size.GrowthInDoubt, "The growth is in doubt: %s", human.Clean(text))
	}
	if !(g.Share <= maxShare) {
		return none, fmt.Errorf("%s is more than %s times the keyspace", g.From, human.Count(int(maxShare)))
	}
	if r.Growth < 0 && g.Share == 0 {
		g.From = fmt.Sprintf("it shrank by %s in %s, which is not counted on", human.Bytes(-r.Growth), span(r.Seconds))
	}
	for _, s := range r.Slots {
		if s.Slot >= slot.Slot(slot.DefaultCount) || s.Bytes < 0 || s.Bytes > float64(r.New.Bytes) {
			return none, fmt.Errorf("the report is damaged: slot %d cannot have grown by %g bytes", s.Slot, s.Bytes)
		}
		if g.Slots == nil {
			g.Slots = map[slot.Slot]float64{}
		}
		g.Slots[s.Slot] = s.Bytes * times
	}
	if len(g.Slots) > 0 {
		g.From += fmt.Sprintf("; %s at their own pace", human.Counted(len(g.Slots), "slot"))
	}
	return g, nil
}
