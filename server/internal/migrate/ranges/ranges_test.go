package ranges

import (
	"strconv"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"slotbench/internal/redis/slot"
	"slotbench/server/internal/command"
	"slotbench/server/internal/store"
)

// TestRecordingLingers checks that the journal still records changes for some
// time after the last migration. Stopping this at once would lock every slot
// just when many clients look for the new owners.
func TestRecordingLingers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var records atomic.Bool
		m := New(Config{Store: store.NewArena(slot.DefaultCount, 1), Record: records.Store})
		m.dispatcher = &command.Dispatcher{}
		move := func(length time.Duration) {
			m.add(&source{})
			m.record()
			time.Sleep(length)
			m.ended()
		}
		await := func(length time.Duration, want bool) {
			t.Helper()
			time.Sleep(length)
			synctest.Wait()
			if got := records.Load(); got != want {
				t.Errorf("after waiting %v: recording = %t, want %t", length, got, want)
			}
		}
		move(time.Minute)
		await(recordsLinger-time.Millisecond, true)
		await(time.Millisecond, false)

		move(time.Second)
		time.Sleep(recordsLinger / 2)
		move(recordsLinger / 4) // the recording must continue until recordsLinger after this migration
		await(recordsLinger-time.Millisecond, true)
		await(time.Millisecond, false)

		move(time.Second)
		if err := m.Close(); err != nil || records.Load() {
			t.Errorf("Close returned %v with recording = %t; want nil and false", err, records.Load())
		}
	})
}

// TestListKeepsTheNewestMigrations adds one migration more than the list holds.
// Only the oldest one that has ended may be removed, since clients may still
// ask for the results of the others.
func TestListKeepsTheNewestMigrations(t *testing.T) {
	m := New(Config{Store: store.NewArena(slot.MinCount, 1), WaitingLimit: func() int64 { return 0 }})
	defer m.Close()
	for i := range maxLog + 1 {
		s := newSource(m, command.SlotOrder{Name: strconv.Itoa(i)})
		if i > 0 { // the first one is still running
			s.machine.state = Succeeded
		}
		m.add(s)
	}
	all := m.All()
	if len(all) != maxLog {
		t.Fatalf("the list has %d migrations, want %d", len(all), maxLog)
	}
	if oldest, next := all[maxLog-1].Name, all[maxLog-2].Name; oldest != "0" || next != "2" {
		t.Errorf("the oldest migrations are %s and %s, want 0 and 2", oldest, next)
	}
}
