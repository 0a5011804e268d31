package client

import (
	"encoding/json"
	"testing"

	"slotbench/internal/base/host"
)

func TestSpins(t *testing.T) {
	o := &Options{Threads: 1, Spin: "on"}
	if !o.Spins(true, false, 99, 0) {
		t.Error("spins = false with --spin on; want true")
	}
	o.Spin = "off"
	if o.Spins(false, false, 0, 4) {
		t.Error("spins = true with --spin off; want false")
	}
	o.Spin = "auto"
	if o.Spins(true, false, host.This().CPUs(), 0) {
		t.Error("spins = true although local servers need every CPU; want false")
	}
	if !o.Spins(false, false, 3, 1) {
		t.Error("spins = false although the thread has its own CPU; want true")
	}
}

func TestLibraryOptions(t *testing.T) {
	o := Options{Args: []string{"socket.keepAlive=true", "socket.family=4", "name=a=b", "RESP=\"3\""}}
	all, err := o.LibraryOptions()
	if text, _ := json.Marshal(all); err != nil || string(text) != `{"RESP":"3","name":"a=b","socket":{"family":4,"keepAlive":true}}` {
		t.Errorf("LibraryOptions returned unexpected options %s, error %v", text, err)
	}
}
