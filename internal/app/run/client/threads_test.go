package client

import (
	"net"
	"testing"
)

func TestDefaultThreads(t *testing.T) {
	for p, want := range map[place]int{
		{cpus: 1, remote: true}:                   1,
		{cpus: 2, remote: true}:                   1,
		{cpus: 8}:                                 2,
		{cpus: 8, remote: true}:                   4,
		{cpus: 64}:                                16,
		{cpus: 64, remote: true}:                  56,
		{cpus: 64, remote: true, connections: 50}: 50,
		{cpus: 64, remote: true, pinnedCPUs: 4}:   4,
		{cpus: 64, remote: true, library: true}:   8,
		{cpus: 1}:                                 1,
		{cpus: 192}:                               48,
		{cpus: 192, remote: true}:                 184,
		{cpus: 512}:                               128,
		{cpus: 512, remote: true}:                 256,
	} {
		if got := p.threads(); got != want {
			t.Errorf("%+v: %d threads, want %d", p, got, want)
		}
	}
}

func TestIsHere(t *testing.T) {
	own := []net.Addr{&net.IPNet{IP: net.ParseIP("192.0.2.7"), Mask: net.CIDRMask(24, 32)}}
	for host, want := range map[string]bool{
		"": true, "localhost": true, "127.0.0.5": true, "::1": true, "0.0.0.0": true, "192.0.2.7": true, "Load1.example": true,
		"192.0.2.8": false, "cache.example": false, "load10": false,
	} {
		if got := isHere(host, "load1", own); got != want {
			t.Errorf("%q: %v, want %v", host, got, want)
		}
	}
}
