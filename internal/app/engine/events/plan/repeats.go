package plan

import (
	"time"

	"slotbench/results"
)

// EventsTail is how long the load continues after the last event, if
// it ends with its events. It is long enough to measure the period after the event.
const EventsTail = 2 * time.Second

// The limits of moving back and forth.
const (
	// MaxPasses is odd, so that the slots end at the destination.
	MaxPasses = 9_999
	// RequestsForP99 exceeds what a p99 needs by almost six standard deviations of Poisson arrivals.
	RequestsForP99 = 1.2 * results.MinWindowSamples
	// LeastFairShare is the part of the mean load that a node needs for a p99 of its own. The
	// default workload has a slot skew of about 1.15.
	LeastFairShare = 0.8
	// LongestForP99 is how long a user who has asked for one migration waits for its p99.
	LongestForP99 = 20 * time.Second
)
