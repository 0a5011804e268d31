package main

import (
	"fmt"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"slotbench/targets/tend"
)

// brakeFlags holds the flags that limit the effect of moving slots on a cluster.
type brakeFlags struct{ maxRate, maxLatency, maxLag, headroom string }

// maxHeadroom is the largest value of --headroom.
const maxHeadroom = 0.9

// unlimited is the value that switches a limit off.
const unlimited = "off"

func (b *brakeFlags) add(f *pflag.FlagSet) {
	f.StringVar(&b.maxRate, "max-rate", unlimited, "move at most this many `bytes` a second, as 50mb")
	f.StringVar(&b.maxLatency, "max-latency", "150%", "slow down when 99 % of small requests take longer than this `time`, as 5ms, or than this share of what they took before; off: never")
	f.StringVar(&b.maxLag, "max-lag", "64mb", "pause while a replica is this many `bytes` behind; off: never")
	f.StringVar(&b.headroom, "headroom", "10%", "how much of a node's maxmemory stays free when it takes slots")
}

// parse returns the limits that the flags set.
func (b *brakeFlags) parse(f *faults) (l tend.BalanceLimits) {
	var err error
	if l.BytesPerSecond, err = parseBytes(strings.TrimSuffix(b.maxRate, "/s")); err != nil {
		f.addf("--max-rate %q: %w", b.maxRate, err)
	}
	lag, err := parseBytes(b.maxLag)
	if err != nil {
		f.addf("--max-lag %q: %w", b.maxLag, err)
	}
	l.LagBytes = int64(lag)
	if l.Free, err = parseShare(b.headroom, maxHeadroom); err != nil {
		f.addf("--headroom %q: %w", b.headroom, err)
	}
	if b.maxLatency == unlimited {
		return l
	}
	if strings.HasSuffix(b.maxLatency, "%") {
		l.LatencyFactor, err = parseShare(b.maxLatency, maxLatencyFactor)
	} else {
		l.Latency, err = time.ParseDuration(b.maxLatency)
	}
	if err != nil || l.LatencyFactor == 0 && l.Latency <= 0 || l.LatencyFactor > 0 && l.LatencyFactor < 1 {
		f.addf("--max-latency %q: want a time such as 5ms, a share from 100%% such as 150%%, or off", b.maxLatency)
	}
	return l
}

// If --max-latency is a percentage, it may be at most maxLatencyFactor times
// 100 %.
const maxLatencyFactor = 1000

// parseBytes parses a number of bytes such as 50mb or 64MiB. "off" gives 0.
func parseBytes(text string) (float64, error) {
	if text == unlimited {
		return 0, nil
	}
	for suffix, unit := range map[string]string{"kb": "kB", "mb": "MB", "gb": "GB", "b": "B"} { // the units that loadgen copy accepts
		if number, ok := strings.CutSuffix(strings.ToLower(text), suffix); ok && strings.Trim(number, "0123456789. ") == "" {
			text = number + unit
			break
		}
	}
	s, err := parseSpeed(text)
	if err != nil || s.unit != byBytes {
		return 0, fmt.Errorf("want bytes with a unit, such as 500kb, 50mb or 1gb, or %s", unlimited)
	}
	return s.perSecond, nil
}
