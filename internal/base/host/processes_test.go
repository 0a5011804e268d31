package host_test

import (
	"io/fs"
	"reflect"
	"testing"
	"testing/fstest"

	"slotbench/internal/base/host/hosttest"
)

const connected = "0: 0100007F:18EB 0100007F:C350 01 00000000:00000000 00:00000000 00000000 999 0 77 1\n"

func TestServersInContainers(t *testing.T) {
	s := hosttest.System(t, fstest.MapFS{
		"proc/1/status":    {Data: []byte("NSpid:\t1\n")},
		"proc/10/status":   {Data: []byte("NSpid:\t10\t1\n")},
		"proc/10/net/tcp":  {Data: []byte(connected)},
		"proc/10/fd/8":     {Data: []byte("socket:[77]"), Mode: fs.ModeSymlink},
		"proc/11/status":   {Data: []byte("NSpid:\t11\t5\t1\n")},
		"proc/11/net/tcp":  {Data: []byte(connected)},
		"proc/11/fd/8":     {Data: []byte("socket:[78]"), Mode: fs.ModeSymlink},
		"proc/12/status":   {Data: []byte("NSpid:\t12\t7\n")}, // another user's
		"proc/12/net/tcp6": {Data: []byte(connected)},
	})
	if got, want := s.Contained(), (map[int][]int{1: {10, 11}, 7: {12}}); !reflect.DeepEqual(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
	for pid, want := range map[int]bool{1: false, 10: true, 11: false, 12: true} {
		if s.MayServe(pid, 6379, 50000) != want || s.MayServe(pid, 50000, 6379) {
			t.Errorf("process %d: want that it serves: %t, and is never the client", pid, want)
		}
	}
}

func FuzzProcessFiles(f *testing.F) {
	f.Add([]byte(connected))
	f.Fuzz(func(t *testing.T, text []byte) {
		s := hosttest.System(t, fstest.MapFS{"proc/3/net/tcp": {Data: text}})
		if s.MayServe(3, 6379, 50000) && len(text) < 20 {
			t.Error("found what is not there")
		}
	})
}
