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
		most := goRedisPool(options, s.usesPipelinePool())
		if w.Preloaded() > 0 || len(w.PreloadStages()) > 0 { // it sends pipelines, but few at a time
			most = max(most, min(goRedisPool(options, true), engine.PreloadConnections))
		}
		return most * max(1, s.Agents.Count)
	case "redis-py":
		return max(0, numberOption(options, "maxconnections")) * s.Plan.Threads
	}
	return 0
}

// usesPipelinePool reports whether go-redis needs its second pool during the measurement. It
// does for pipelines and transactions, and for each request that a moving slot redirects with ASK.
func (s *Setup) usesPipelinePool() bool {
	movesSlots := s.Plan.Migrate > 0 || s.migrates()
	return s.Plan.Pipeline > 1 || movesSlots || slices.Contains(s.Plan.Workload.Commands(), "EXEC")
}

// goRedisPool is libraryPool for one go-redis, with or without its pool for pipelines.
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
