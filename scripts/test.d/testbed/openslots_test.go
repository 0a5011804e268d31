package testbed

import (
	"fmt"
	"os"
	"slices"
	"strings"

	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/peer/staging"
	"slotbench/internal/redis/slot"
)

const (
	toMigrate  = "loadgen run, --migrate"
	toRepair   = toMigrate + ", loadgen repair"
	tenantKeys = 5000
)

var openSlotRows = []row{
	{name: "loadgen run opens a tenant's slot", rights: toMigrate, on: clusters, ci: cluster, check: func(s *site) {
		line, _ := s.tenantMove("--duration 2s")
		s.says(s.dryRun(line), "hash tag {cart0}) stays open for", "TRYAGAIN", "return key by key")
		s.says(s.run(line), "stays open for", "keys were in open slots for")
		if batches := staging.Calls(s.Nodes, "migrate"); batches >= 2*tenantKeys/100 {
			s.t.Errorf("there and back took %d MIGRATEs, no fewer than with 100 keys in each", batches)
		}
	}},
	{name: "loadgen run returns atomically", rights: toMigrate, on: only(cluster, tls), ci: cluster, servers: peer.Newer, check: func(s *site) {
		line, _ := s.tenantMove("--duration 2s --strategy atomic")
		s.says(s.dryRun(line), "return atomically", "!TRYAGAIN")
		s.says(s.run(line), "!TRYAGAIN")
		s.want("slots moved", s.succeeded()[0].Migrations[0].Slots, 1)
		s.want("keys moved by MIGRATE", s.movedKeyByKey(), false)
	}},
	{name: "loadgen repair returns atomically", rights: toRepair, on: only(cluster), servers: peer.Newer, check: func(s *site) {
		line, source := s.tenantMove("--duration 5m --strategy atomic")
		before, _ := staging.Slots(source)
		s.start(line).signalWhen(os.Kill, "the slot has moved", func() bool {
			owned, _ := staging.Slots(source)
			return owned != before
		}).wait(killed)
		s.says(s.run("loadgen repair runs/move"), "!still open")
		s.want("keys moved by MIGRATE", s.movedKeyByKey(), false)
	}},
	{name: "loadgen repair names open slots", rights: toRepair, on: clusters, ci: cluster, check: func(s *site) {
		line, _ := s.tenantMove("--duration 5m")
		line = strings.Replace(line, " migrate ", " migrate batch=1 ", 1) // it stays open for minutes
		s.dryRun(line)
		s.start(line).signalWhen(os.Kill, "keys move", s.movedKeyByKey).wait(killed)
		open := fmt.Sprintf("still open: 1 slot (%d)", tenantSlot())
		s.says(s.run("loadgen repair"), open)
		if s.options.Server == peer.Redis7 { // the source gives the slot up first; see open-slots.md
			s.announced += "REDIRECTS"
		}
		s.says(s.run("loadgen repair runs/move"), open)
	}},
	{name: "analyze balance beside a second database", rights: toMigrate + ", balance --apply", on: only(cluster), ci: cluster,
		servers: []*peer.Server{peer.Valkey}, args: []string{"--cluster-databases", "2"}, changes: "^slots ", check: func(s *site) {
			s.Nodes[0].Text("SELECT", "1")
			s.Nodes[0].Text("SET", "b", "in slot 3300")
			s.Nodes[0].Text("SELECT", "0")
			const line = "loadgen run URL --event 'at=1s migrate slots=0-9'" + small
			s.says(s.start(line+" --strategy atomic --dry-run").wait(2), "wrong database")
			s.says(s.dryRun(line), "!--strategy atomic")
			s.says(s.run(balance+" --apply"), "Slots move key by key")
			s.want("atomic migrations", len(s.Nodes[0].Value("CLUSTER", "GETSLOTMIGRATIONS").Elems), 0)
		}},
	{name: "analyze balance counts round trips", rights: "balance --apply", on: only(cluster), ci: cluster, check: func(s *site) {
		least := s.field(s.run(balance+" --strategy key-by-key --format json"), "longest_open_slot.seconds_low")[0].(float64)
		s.want("a slot is said to be open for at least 8 round trips", least >= 8*staging.DefaultRoundTrip.Seconds(), true)
	}},
}

// movedKeyByKey reports whether MIGRATE has delivered keys. The checks of rights send a few such commands too.
func (s *site) movedKeyByKey() bool { return staging.Calls(s.Primaries(), "restore-asking") > 30 }

func tenantSlot() slot.Slot { return slot.Of([]byte(staging.Cart(0)[0])) }

// tenantMove adds many keys to a slot in which the application sends multi-key commands. It returns
// a run that moves the slot, and its owner.
func (s *site) tenantMove(flags string) (line string, source *peer.Conn) {
	from := slices.IndexFunc(s.Primaries(), func(node *peer.Conn) bool {
		keys, _ := node.Value("CLUSTER", "COUNTKEYSINSLOT", fmt.Sprint(tenantSlot())).Int()
		return keys > 0
	})
	source = s.Primaries()[from]
	mset := []string{"MSET"}
	for i := range tenantKeys {
		mset = append(mset, fmt.Sprint("order:{cart0}:", i), "paid")
	}
	source.Text(mset...)
	s.before = s.State()
	return fmt.Sprintf("loadgen run URL --out runs/move --event 'at=100ms migrate slots=%d-%[1]d' %s%s", tenantSlot(), flags, small), source
}
