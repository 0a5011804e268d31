package profile

import (
	"fmt"
	"slices"
	"strings"

	"slotbench/internal/base/lists"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/keys/template"
	"slotbench/workloads"
)

// mixture collects the operations for an input without commands. For each type, there is
// a read and a write. Further writes set a time to live.
type mixture struct {
	order    [][2]string
	ops      map[[2]string]*typeMix // by read and write
	rotating []workloads.Mix        // writes to lists that expire, one for each family
	timed    []workloads.Mix        // writes that set a time to live, one for each family
	settings []string               // settings that these writes have in common
	split    bool                   // the input distinguishes reads and writes
	ttl      bool
}

// typeMix holds the families with the same commands, and the weights of their operations.
type typeMix struct {
	families      []string
	reads, writes float64
	plain         []string // families that also get writes without a time to live
}

// commands holds the commands that read and write a type without changing its
// size.
var commands = map[workloads.Type][2]string{
	workloads.String:    {"GET", "SET"},
	workloads.Hash:      {"HGETALL", "HSET"},
	workloads.List:      {"LINDEX", "LSET"},
	workloads.Set:       {"SISMEMBER", "SADD"},
	workloads.SortedSet: {"ZSCORE", "ZADD"},
	workloads.Stream:    {"XREVRANGE {key} + - COUNT 1", "XADD {key} MAXLEN {length} * {field} {value}"},
}

// maxReadBytes is the size of the largest hash that is read as a whole.
const maxReadBytes = 16 << 10

func expiringShare(classes []*template.Class) float64 {
	return float64(lists.SumOf(classes, func(c *template.Class) uint64 { return c.Expiring })) / float64(keysOf(classes))
}

func (m *mixture) add(in *workloads.Family, t *template.Stats, classes []*template.Class, weight float64) {
	pair := commands[in.Type]
	if largest := classes[0]; in.Type == workloads.Hash && largest.Bytes/largest.Keys > maxReadBytes {
		pair[0] = "HGET"
	}
	o := m.ops[pair]
	if o == nil {
		o = &typeMix{}
		m.ops[pair] = o
		m.order = append(m.order, pair)
	}
	writes := assumedWrites
	if m.split && t.Ops > 0 {
		writes = float64(t.Writes) / float64(t.Ops)
	}
	o.families = append(o.families, in.Name)
	o.reads += weight * (1 - writes)
	left := weight * writes
	part := expiringShare(classes)
	m.ttl = m.ttl || part > 0
	switch {
	case part > 0 && in.Type == workloads.String:
		m.expire(in.Name, ttls(t), part, left*part)
		left -= left * part
	case part > 0 && in.Type == workloads.List: // LSET would fail once a key has expired
		m.rotating = append(m.rotating, workloads.Mix{
			Name: "RPUSH and LPOP " + in.Name, Weight: &left, Transaction: true,
			Steps: []workloads.Step{{Command: "RPUSH", Family: in.Name}, {Command: "LPOP", Family: in.Name}},
		})
		return
	}
	if left > 0 {
		o.writes += left
		o.plain = append(o.plain, in.Name)
	}
}

// expire adds writes with a time to live. If an operation with the same times
// to live exists, expire adds the family to that operation. Otherwise it adds a
// new operation.
func (m *mixture) expire(family, ttl string, part, weight float64) {
	settings := fmt.Sprintf("%s %.3f", ttl, part)
	for i := range m.timed {
		if o := &m.timed[i]; m.settings[i] == settings {
			*o.Weight += weight
			o.Families = append(o.Families, family)
			return
		}
	}
	m.settings = append(m.settings, settings)
	m.timed = append(m.timed, workloads.Mix{
		Command: "SET", Name: "SET expiring " + family, Weight: &weight, Families: []string{family}, TTL: ttl,
	})
}

// ttls returns the times to live of a template with their weights, in workload
// file syntax.
func ttls(t *template.Stats) string {
	var parts []string
	for class, keys := range t.TTLs {
		if keyset.TTLClass(class) != keyset.NoTTL && keys > 0 {
			parts = append(parts, fmt.Sprintf("%ds:%d", ttlSeconds[class], keys))
		}
	}
	return weightedList(parts)
}

func (m *mixture) operations() []workloads.Mix {
	var all []workloads.Mix
	add := func(command string, weight float64, families []string) {
		weight = rounded(weight)
		if weight <= 0 {
			return
		}
		name, _, _ := strings.Cut(command, " ")
		if same := lists.Find(all, func(o *workloads.Mix) bool { return o.Command == command }); same != nil {
			*same.Weight = rounded(*same.Weight + weight)
			same.Families = append(same.Families, families...)
		} else if name != command {
			all = append(all, workloads.Mix{Command: command, Name: name, Weight: &weight, Families: families})
		} else {
			all = append(all, workloads.Mix{Command: command, Weight: &weight, Families: families})
		}
	}
	for _, pair := range m.order {
		o := m.ops[pair]
		add(pair[0], o.reads, o.families)
		add(pair[1], o.writes, o.plain)
	}
	for _, timed := range slices.Concat(m.timed, m.rotating) {
		if *timed.Weight = rounded(*timed.Weight); *timed.Weight > 0 { // a log may have no write to these families
			all = append(all, timed)
		}
	}
	return all
}

// useMixture gives the workload the operations of a mixture. The input has counted ops.
func (f *Fitted) useMixture(mix *mixture, ops uint64) {
	f.Spec.Operations = mix.operations()
	if ops == 0 {
		f.note("the input has no operations: requests are spread evenly over the keys, and a tenth are writes")
	} else if !mix.split {
		f.note("the input does not distinguish reads from writes: a tenth of the requests are writes")
	}
	if mix.ttl {
		f.note("times to live are drawn by class; the preload sets them, and the writes to strings renew them")
	}
}
