// Package maxmemory adds up the memory limits of a local system, and says if those of several differ.
package maxmemory

import (
	"slices"
	"strings"

	"slotbench/internal/base/notice"
	"slotbench/internal/base/size"
	"slotbench/internal/redis/product"
	"slotbench/internal/text/human"
	"slotbench/results"
)

var memoryLimitDiffers = notice.Define("memory_limit_differs", notice.Warning)

// Limit is the maxmemory of a local system's servers together.
type Limit struct {
	Bytes   float64 // 0: no limit, or an existing system
	servers int     // primaries and replicas
	divided bool    // by --total-memory; otherwise the limit was set for each server
}

// Of returns the limit of a system at its start.
func Of(c *results.Config, t *results.Target, primaries int) Limit {
	limit := Limit{servers: primaries + t.Replicas, divided: c.TotalMemoryBytes > 0}
	given := slices.ContainsFunc(c.ServerArgs, func(arg string) bool { return strings.Contains(arg, "maxmemory") })
	switch {
	case limit.divided:
		limit.Bytes = float64(c.TotalMemoryBytes)
	case t.Launched && (given || !product.Named(t.Product).OwnSettings): // Dragonfly always has a limit
		each, _ := size.Parse(t.Settings["maxmemory"]) // one that is unknown is not shown
		limit.Bytes = each * float64(limit.servers)
	}
	return limit
}

// Unequal warns if systems have different memory in all because a limit for each node met
// different numbers of nodes. It names the two that are furthest apart. Different limits on equally
// many nodes, and different values of --total-memory, are what the user asks about.
func Unequal(limits []Limit) (notices notice.List) {
	widest := 1.0
	for _, less := range limits {
		for _, more := range limits {
			asked := less.servers == more.servers || (less.divided && more.divided)
			lessText, moreText := human.Bytes(less.Bytes), human.Bytes(more.Bytes)
			if asked || less.Bytes == 0 || more.Bytes/less.Bytes <= widest || lessText == moreText {
				continue
			}
			widest = more.Bytes / less.Bytes
			notices = notice.List{memoryLimitDiffers.Newf(
				"maxmemory holds for each node, so one system has %s in all (%s), and another %s (%s); "+
					"use --total-memory instead to give each the same",
				moreText, human.Counted(more.servers, "server"), lessText, human.Counted(less.servers, "server"))}
		}
	}
	return notices
}
