package latency

import (
	"context"
	"slices"
	"strconv"

	"slotbench/internal/app/diagnosis"
	"slotbench/internal/base/lists"
	"slotbench/internal/redis/keythread"
	"slotbench/internal/redis/redisclient"
	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/redis/slot"
)

// threadKeys holds an absent key for each thread of a node that divides its keys among threads.
// There a PING meets only the thread of its connection, and no lock.
type threadKeys struct {
	keys         []string
	checked      bool // keys of the node have tested the mapping
	contradicted bool // and they fit none that is known
}

// findThreadKeys returns keys in some slots, or none if the node does not tell its threads.
func findThreadKeys(ctx context.Context, client redisclient.Client, info serverinfo.Info, slots []slot.Range) threadKeys {
	evidence, _ := keythread.Learn(ctx, client, info) // after an error, nothing is checked
	mapping, fits := evidence.Best()
	if !fits {
		mapping = keythread.Mapping{Threads: min(info.Threads(), keythread.Max), Rule: keythread.ByKey}
	}
	return threadKeys{keys: keysFor(mapping, slots), checked: evidence.Keys > 0, contradicted: evidence.Keys > 0 && !fits}
}

// keysFor returns a key for each thread that can hold keys of some slots.
func keysFor(m keythread.Mapping, slots []slot.Range) []string {
	const drawsPerThread = 30 // these miss a thread once in e^30 times
	keys := make([]string, m.Threads)
	name := []byte(diagnosis.ProbePrefix)
	for i, draws := int64(0), 0; len(slots) > 0 && draws < drawsPerThread*m.Threads && slices.Contains(keys, ""); i++ {
		name = strconv.AppendInt(name[:len(diagnosis.ProbePrefix)], i, 36)
		if slot.Holds(slots, slot.Of(name)) {
			draws++
			keys[m.Of(name)] = string(name)
		}
	}
	return slices.DeleteFunc(keys, func(key string) bool { return key == "" })
}

// helloInfo returns the fields of HELLO, which name the product to a user who may not run INFO.
func helloInfo(ctx context.Context, client redisclient.Client) serverinfo.Info {
	reply, _ := client.Do(ctx, "HELLO", 2).Result() // without it, the product stays unknown
	words, _ := reply.([]any)
	info := serverinfo.Info{}
	for i := 1; i < len(words); i += 2 {
		name, _ := words[i-1].(string)
		info[name], _ = words[i].(string)
	}
	return info
}

// noteThreads says how well the threads of such a node were reached.
func (r *Report) noteThreads(s *server, pingOnly bool) {
	const missed = "so stalls of single threads and waits for locks may have been missed."
	switch refusal := s.pinger.log.keysRefused; {
	case len(s.member.Slots) == 0: // it has no keys for which to wait
	case pingOnly:
		r.Notices.Addf(threadsSkipped, "--ping-only reads no key, %s", missed)
	case len(s.threads.keys) == 0:
		r.Notices.Addf(threadsMissed, "A node did not tell its number of threads, %s", missed)
	case refusal == "NOPERM":
		r.Notices.Addf(threadsMissed, "The user may not read the absent keys that reach each thread, %s", missed)
		r.MissingRights = addOnce(addOnce(r.MissingRights, "+exists"), "%R~"+diagnosis.ProbePrefix+"*")
	case refusal != "":
		r.Notices.Addf(threadsMissed, "A node answered %s for an absent key that should reach one thread, %s", refusal, missed)
	case s.threads.contradicted:
		r.Notices.Addf(threadsMissed, "A node assigns keys to threads in an unknown way, %s", missed)
	case !s.threads.checked && len(s.threads.keys) > 1:
		r.Notices.Addf(threadsUnchecked, "The default mapping of keys to threads is assumed: SCAN gave no keys on which to check it.")
	}
}

func (r *Report) keyReads() int { return lists.SumOf(r.Nodes, func(n Node) int { return n.KeyReads }) }
