package keys

import (
	"slotbench/internal/app/analyze/report"
	"slotbench/internal/app/analyze/size"
	"slotbench/internal/base/notice"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/text/human"
)

var (
	unownedSlots = notice.Define("slots_without_owner", notice.Warning, "skew")
	slotsOnly    = notice.Define("slot_statistics_only", notice.Note, "skew")
	typesGuessed = notice.Define("types_guessed", notice.Note, keyset.MetricTTL)
	namesLeftOut = notice.Define("names_left_out", notice.Note, keyset.MetricTags)
	tagsInexact  = notice.Define("tags_inexact", notice.Note, keyset.MetricTags)
	longTags     = notice.Define("long_tags_left_out", notice.Note, keyset.MetricTags)
)

// ownNotices returns what limits the figures that only this report has.
func (r *Report) ownNotices(s *keyset.Summary) notice.List {
	found := size.DumpExcessNotices(s)
	if r.OrphanKeys > 0 || (r.OrphanSlots > 0 && r.covered == nil && len(s.Coverage().Of(keyset.MissingKeys, keyset.MissingRequests)) == 0) {
		found.Addf(unownedSlots, "No node owns %s, which hold %s.", human.Counted(r.OrphanSlots, "slot"), human.Counted(r.OrphanKeys, "key"))
	}
	if r.SlotsGuessed {
		found.Addf(report.SlotsGuessed, "The slot ranges of the nodes are unknown. Give --topology to check whether their sizes are a cause.")
	}
	if r.SlotsOnly {
		found.Addf(slotsOnly, "Slot statistics contain no keys. The bands of random hashing are therefore computed as if the keys of a slot "+
			"were alike, and 32,768 slots cannot be told apart.")
	}
	if r.Guessed > 0 {
		found.Addf(typesGuessed, "For %s, type, time to live or idle time is an estimate from similar keys; --exact asks for all.", human.Counted(r.Guessed, "key"))
	}
	if r.NamesLeftOut {
		found.Addf(namesLeftOut, "Summary files were made with --no-names: their keys and hash tags have no names here, and a tag that several of them "+
			"contain counts once for each.")
	}
	if n := r.TagTotal.Error; n > 0 {
		found.Addf(tagsInexact, "There are too many different hash tags to count each: their %s are lower bounds, and up to %s too low.", r.RankedBy, human.Count(n))
	}
	if n := r.TagTotal.LongTags; n > 0 {
		found.Addf(longTags, "The ranking of hash tags leaves out %s whose tags are too long.", human.Counted(n, "key"))
	}
	return found
}
