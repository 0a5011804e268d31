package testbed

import (
	"fmt"
	"maps"
	"os"
	"strings"

	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/peer/staging"
	"slotbench/internal/testkit"
)

var copyRows = []row{
	{name: "loadgen copy from", rights: "source of", on: anywhere, ci: least, check: func(s *site) {
		url, target := s.other()
		s.run("loadgen copy URL " + url)
		s.wantCopy(target)
	}},
	{name: "loadgen copy to", rights: "target of", on: anywhere, ci: least, check: copyTo},
	{name: "loadgen copy --follow", rights: "source of, copy --follow", on: anywhere, check: follow},
	{name: "loadgen rehearse", rights: "loadgen rehearse", on: clusters, check: func(s *site) {
		out := s.run("loadgen rehearse URL --to 4 --duration 10s --replicas 0 --rate 100 --target reference --format json")
		s.want("keys", s.field(out, "source.keys")[0], staging.Keys)
		s.countFields(out, "source.bytes", "moved_slots", "moved_keys", "moved_bytes")
	}},
}

// wantCopy demands that a server has the keys that the cluster had.
func (s *site) wantCopy(server *peer.Conn) {
	s.t.Helper()
	had, has := maps.Clone(s.before), staging.State{}
	maps.DeleteFunc(had, func(name, _ string) bool { return !strings.HasPrefix(name, "key ") })
	has.AddKeys(server)
	s.want("differences of the copy", had.Changes(has), "[]")
}

func copyTo(s *site) {
	url, source := s.other()
	for i := range 100 {
		source.Text("HSET", fmt.Sprint("copied:", i), "number", fmt.Sprint(i))
	}
	s.run("loadgen copy " + url + " URL --verify")
	s.before.AddKeys(source)
}

// follow demands that the application's writes after the first pass arrive.
func follow(s *site) {
	url, target := s.other()
	copying := s.start("loadgen copy URL " + url + " --follow")
	testkit.Until(s.t, "the keys are copied", func() bool { return len(target.Keys()) == staging.Keys })
	s.App.AwaitRounds(20)
	s.App.Stop()
	copying.signalWhen(os.Interrupt, "the last writes have arrived", func() bool {
		for _, node := range s.Primaries() {
			for _, key := range node.Value("KEYS", staging.AppPrefix+"*").Elems {
				if node.Text("GET", key.Text) != target.Text("GET", key.Text) {
					return false
				}
			}
		}
		return true
	}).wait(0)
	s.wantCopy(target)
}
