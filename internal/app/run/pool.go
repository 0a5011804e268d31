package run

import (
	"cmp"
	"slices"
	"strings"

	"slotbench/internal/app/engine"
)

// goRedisPipelinePool is the default of go-redis's PipelinePoolSize.
const goRedisPipelinePool = 10

// libraryPool returns the most connections that --driver-option lets all instances of a client
// library open to one node, or 0 if it does not say. The workload must be compiled.
func (s *Setup) libraryPool() int {
	options := s.Plan.LibraryOptions
	switch s.Client.Driver {
	case engine.DriverGoRedis:
		w := s.Plan.Workload
		preloads := w.Preloaded() > 0 || len(w.PreloadStages()) > 0
		pipelines := s.Plan.Pipeline > 1 || preloads || slices.Contains(w.Commands(), "EXEC")
		return goRedisPool(options, pipelines) * max(1, s.Agents.Count)
	case "redis-py":
		return max(0, numberOption(options, "maxconnections")) * s.Plan.Threads
	}
	return 0
}

// goRedisPool is libraryPool for one go-redis. That has a second pool for pipelines, as of the preload, and transactions.
func goRedisPool(options map[string]any, pipelines bool) int {
	size, active := numberOption(options, "PoolSize"), numberOption(options, "MaxActiveConns")
	size = min(cmp.Or(size, active), cmp.Or(active, size))
	if size > 0 && pipelines {
		size += max(0, cmp.Or(numberOption(options, "PipelinePoolSize"), goRedisPipelinePool))
	}
	return max(0, size)
}

// numberOption returns the value of an option in any case and with any underscores, or 0.
func numberOption(options map[string]any, name string) int {
	for given, value := range options {
		if number, isNumber := value.(float64); isNumber && strings.EqualFold(strings.ReplaceAll(given, "_", ""), name) {
			return int(number)
		}
	}
	return 0
}
