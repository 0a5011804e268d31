package harm

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"slotbench/internal/redis/resp"
	"slotbench/internal/redis/slot"
	"slotbench/scripts/trials.d/trial"
	"slotbench/scripts/trials.d/trial/ledger"
	"slotbench/targets/admin"
)

// oracle knows which keys must exist.
type oracle struct {
	fixed      []fixed
	second     []string        // the keys of database 1
	gone       map[string]bool // keys that the cluster has lost by itself
	lastCopies []fixed         // those of them that the target had at that moment
	kept       []string        // the beginnings of the keys that runs were told to leave
}

// names returns the names of the fixed keys and of the counters.
func (o *oracle) names() map[string]bool {
	names := map[string]bool{}
	for _, f := range o.fixed {
		names[f.name] = true
	}
	for i := range counterCount {
		names[counterName(i)] = true
	}
	return names
}

// mayStay reports whether a run was told to leave a key.
func (o *oracle) mayStay(name string) bool {
	return slices.ContainsFunc(o.kept, func(beginning string) bool { return strings.HasPrefix(name, beginning) })
}

// holding says where a key is.
type holding struct {
	owned bool // the owner of its slot has it
	stray bool // another primary has it
}

// census returns the keys that the primaries of a side hold in a database.
func census(s *side, db int) (map[string]holding, error) {
	view, err := trial.View(s.Addrs[0])
	if err != nil {
		return nil, err
	}
	held := map[string]holding{}
	for _, p := range view.Primaries {
		replies, err := send(p.Addr(), []string{"SELECT", strconv.Itoa(db)}, []string{"KEYS", "*"})
		if err == nil {
			err = errors.Join(replies[0].Err(), replies[1].Err())
		}
		if err != nil {
			return nil, fmt.Errorf("list the keys of %s: %w", p.Addr(), err)
		}
		for _, key := range replies[1].Elems {
			owns := slot.Holds(p.Owned, slot.Of([]byte(key.Text)))
			h := held[key.Text]
			held[key.Text] = holding{owned: h.owned || owns, stray: h.stray || !owns}
		}
	}
	return held, nil
}

// absentFrom returns the fixed keys that no primary holds.
func (o *oracle) absentFrom(held map[string]holding) (absent []string) {
	for _, f := range o.fixed {
		if _, found := held[f.name]; !found {
			absent = append(absent, f.name)
		}
	}
	return absent
}

// checkPresent returns an error if a side lacks fixed keys. It reads no values.
func (o *oracle) checkPresent(s *side) error {
	held, err := census(s, 0)
	if err != nil {
		return err
	}
	return complaint(s, "are missing", o.absentFrom(held))
}

// writeOff notes the keys that no primary of the cluster holds any more. A key
// that any primary holds must be readable at the end of the round.
func (o *oracle) writeOff(cluster *side) error {
	held, err := census(cluster, 0)
	if err != nil {
		return err
	}
	o.gone = map[string]bool{}
	for _, name := range o.absentFrom(held) {
		o.gone[name] = true
	}
	if o.second == nil {
		return nil
	}
	held, err = census(cluster, 1)
	o.second = slices.DeleteFunc(o.second, func(name string) bool { return held[name] == holding{} })
	return err
}

// noteLastCopies notes which of the lost keys the target holds.
func (o *oracle) noteLastCopies(target map[string]holding) {
	for _, f := range o.fixed {
		if o.gone[f.name] && target[f.name].owned {
			o.lastCopies = append(o.lastCopies, f)
		}
	}
}

// left returns the fixed keys that the cluster has not lost by itself.
func (o *oracle) left() []fixed {
	return slices.DeleteFunc(slices.Clone(o.fixed), func(f fixed) bool { return o.gone[f.name] })
}

// checkCluster returns an error unless the cluster has its keys and its library, and
// no others.
func (r *round) checkCluster(ctx context.Context) error {
	return errors.Join(r.check(ctx, r.cluster, r.counters.Now(), false), checkSecond(r.cluster, r.keys.second), checkLibraries(r.cluster))
}

// checkTarget returns an error unless the target has the keys of the cluster,
// and no others.
func (r *round) checkTarget(ctx context.Context, least ledger.Mark) error {
	// The keys of a killed run look like ordinary keys until loadgen repair
	// removes them.
	killed := slices.ContainsFunc(r.commands, func(c *command) bool { return c.deletesLog && c.again != nil })
	// A switch copies a run's keys too, and may end before the run deletes them.
	switched := r.first.name == "switch" || r.second.name == "switch"
	return r.check(ctx, r.target, least, killed || switched)
}

// checkLastCopies returns an error if the target has lost keys that it alone had.
func (r *round) checkLastCopies(ctx context.Context) error {
	if len(r.keys.lastCopies) == 0 {
		return nil
	}
	if err := checkValues(ctx, r.target, r.keys.lastCopies); err != nil {
		return fmt.Errorf("the last copies: %w", err)
	}
	return nil
}

// check compares database 0 of a side with what it must hold. If benchmarks is
// set, it may also hold keys of loadgen's runs.
func (r *round) check(ctx context.Context, s *side, least ledger.Mark, benchmarks bool) error {
	ctx, cancel := context.WithTimeout(ctx, readLimit)
	defer cancel()
	if r.clusterLoses() {
		least = nil // the lost node has acknowledged some of them
	}
	held, err := census(s, 0)
	if err != nil {
		return err
	}
	known := r.keys.names()
	var foreign, stray []string
	for name, h := range held {
		switch {
		case admin.IsLock([]byte(name)): // a lock of analyze or loadgen, which may remain until it expires
		case benchmarks && strings.HasPrefix(name, admin.RunsPrefix):
		case !known[name] && !r.keys.mayStay(name):
			foreign = append(foreign, name)
		case h.stray && r.second.name != "older": // older files bring back keys of slots that have moved away
			stray = append(stray, name)
		}
	}
	return errors.Join(
		checkValues(ctx, s, r.keys.left()),
		r.checkCounters(ctx, s, least),
		complaint(s, "should not exist", foreign),
		complaint(s, "are on a server that does not own their slots", stray),
	)
}

// checkValues reads keys as a client does, and returns an error that names
// those whose value or expiry is not the one that was written.
func checkValues(ctx context.Context, s *side, keys []fixed) error {
	client := resp.NewCluster(s.Addrs)
	defer client.Close()
	var wrong []string
	for _, f := range keys {
		replies, err := client.AskTogether(ctx, f.name, f.read, []string{"PEXPIRETIME", f.name})
		switch {
		case err != nil:
			return fmt.Errorf("read %s: %w", f.name, err)
		case !f.holds(replies[0]):
			wrong = append(wrong, fmt.Sprintf("%s: %.60q", f.name, fmt.Sprint(replies[0])))
		case replies[1].Err() == nil && !f.expiresAs(replies[1]): // an open slot redirects the second command
			wrong = append(wrong, fmt.Sprintf("%s expires at %s, want %d", f.name, replies[1].Text, f.expiryMillis))
		}
	}
	return complaint(s, "are lost or changed", wrong)
}

// checkSecond returns an error unless the keys of database 1 are with the owners
// of their slots.
func checkSecond(s *side, names []string) error {
	if len(names) == 0 {
		return nil
	}
	held, err := census(s, 1)
	if err != nil {
		return err
	}
	return complaint(s, "of database 1 are lost", slices.DeleteFunc(slices.Clone(names), func(name string) bool { return held[name].owned }))
}

// complaint returns an error that names some of the keys, or nil if there are
// none.
func complaint(s *side, what string, keys []string) error {
	if len(keys) == 0 {
		return nil
	}
	return fmt.Errorf("in the %s, %d keys %s: %s", s.name, len(keys), what, strings.Join(keys[:min(len(keys), trial.ShownKeys)], "; "))
}
