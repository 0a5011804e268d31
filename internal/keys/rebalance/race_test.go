//go:build race

package rebalance

// raced reports whether the race detector is on, which makes tests slow.
const raced = true
