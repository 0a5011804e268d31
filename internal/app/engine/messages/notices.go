package messages

import (
	"slices"

	"slotbench/internal/base/notice"
)

// The notices about the delivery of messages.
var (
	warmupMessagesPending = notice.Define("warmup_messages_pending", notice.Note, notice.Delivery...)
	deliveriesUnknown     = notice.Define("deliveries_unknown", notice.Warning, slices.Concat(notice.Delivery, []string{"lost"})...)
	messagesLost          = notice.DefineProminent("messages_lost")
	consumersBehind       = notice.DefineProminent("consumers_behind")
	messagesUntracked     = notice.Define("messages_untracked", notice.Warning, "lost")
	receiversReconnected  = notice.Define("receivers_reconnected", notice.Note)
)
