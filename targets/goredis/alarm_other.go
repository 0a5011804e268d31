//go:build !linux

package goredis

import "time"

// alarm lets a goroutine sleep, with the accuracy of Go's timers.
type alarm struct{}

func newAlarm() (*alarm, error) { return &alarm{}, nil }

func (*alarm) sleep(d time.Duration) { time.Sleep(d) }

func (*alarm) close() {}
