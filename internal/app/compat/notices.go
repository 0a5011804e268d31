package compat

import "slotbench/internal/base/notice"

// The notices about surprises that the original program has too.
var (
	optionWithoutEffect = notice.Define("option_without_effect", notice.Note)
	strayWords          = notice.Define("stray_words", notice.Note)
	unknownTest         = notice.Define("unknown_test", notice.Note)
	clientsShareKeys    = notice.Define("clients_share_keys", notice.Note)
	transactionCounts   = notice.Define("transaction_counts", notice.Note, "throughput")
)

// The notices about differences from the original program.
var (
	optionIgnored         = notice.Define("option_ignored", notice.Note)
	dataPlaceholder       = notice.Define("data_placeholder", notice.Note)
	onePipeline           = notice.Define("one_pipeline", notice.Note)
	transactionInOnePiece = notice.DefineProminent("transaction_in_one_piece")

	departures = []notice.Kind{optionIgnored, dataPlaceholder, onePipeline, transactionInOnePiece}
)

// optionUnused is the warning about an option of the original's output that loadgen goes without.
// The load is the original's, so it is no departure.
var optionUnused = notice.DefineProminent("option_unused")

// note adds a notice, unless the translation has it already.
func (t *Translation) note(kind notice.Kind, format string, args ...any) {
	t.Notices = notice.Merge(t.Notices, notice.List{kind.Newf(format, args...)})
}
