package assess

import (
	"slices"

	"slotbench/internal/base/notice"
	"slotbench/results"
)

// evictionCodes holds the notices on evictions. A record may have one without a count.
var evictionCodes = []notice.Code{"server_evicted", "preload_evicted", "cache_evicted"}

// HasEvicted reports whether a node has evicted keys in a run.
func HasEvicted(rec *results.Record) bool {
	return rec.Evictions != nil || slices.ContainsFunc(rec.Notices, func(n notice.Notice) bool { return slices.Contains(evictionCodes, n.Code) })
}
