package messages

import "slotbench/internal/base/notice"

// The notices about the delivery of messages.
var (
	warmupMessagesPending = notice.Define("warmup_messages_pending", notice.Note, notice.Delivery...)
	deliveriesUnknown     = notice.Define("deliveries_unknown", notice.Warning)
	messagesLost          = notice.Define("messages_lost", notice.Warning)
	consumersBehind       = notice.Define("consumers_behind", notice.Warning)
	messagesUntracked     = notice.Define("messages_untracked", notice.Warning, "lost")
	receiversReconnected  = notice.Define("receivers_reconnected", notice.Note)
)
