package workloads

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"slotbench/internal/redis/keyspec"
)

// turnover says how a load reads, creates and loses the keys of one pattern.
type turnover struct {
	family     *family // for command lines, that of their keyspace
	keys       float64
	popularity keyPopularity // of the reads
	preloaded  bool

	// The number of keys that are treated so, for each request of the load.
	reads   float64
	creates float64 // if the key is missing
	renews  float64 // the life of an existing key
	deletes float64

	loadTTLs, preloadTTLs []weightedTTL
}

// weightedTTL is a range of times to live that some keys get. It is zero for those that get none.
type weightedTTL struct {
	lifetime
	weight float64
}

// appendTTLs appends the ranges of a lifetime, which may be nil.
func appendTTLs(all []weightedTTL, ttl *lifetime, weight float64) []weightedTTL {
	switch {
	case ttl == nil:
		return append(all, weightedTTL{weight: weight})
	case len(ttl.list) == 0:
		return append(all, weightedTTL{*ttl, weight})
	}
	for i, share := range ttl.choice.shares() {
		all = append(all, weightedTTL{ttl.list[i], share * weight})
	}
	return all
}

// turnoverTable holds turnovers by the name of their family, or by the pattern in command lines.
type turnoverTable map[string]*turnover

// turnovers returns the turnover of each key pattern. What scripts do is unknown, and left out.
func (w *Workload) turnovers() (all []*turnover) {
	table := turnoverTable{}
	for i := range w.families {
		table.addFamily(&w.families[i], &w.spec.Families[i])
	}
	for i := range w.load.picks {
		table.addPick(w, &w.load.picks[i])
	}
	if w.HasCommands() {
		for _, stage := range w.stages {
			table.addStage(stage)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(table)) {
		all = append(all, table[name])
	}
	return all
}

func (table turnoverTable) addFamily(f *family, in *Family) {
	t := &turnover{family: f, keys: float64(f.keys), popularity: f.popularity, preloaded: !f.absent}
	expiring := 1.0
	if f.shaping != nil {
		expiring = f.shaping.mean(func(s *Shape) float64 { return float64(s.Expiring) / float64(max(1, s.Keys)) })
	}
	ttl, _ := parseTTL(in.TTL)
	t.preloadTTLs = appendTTLs(t.preloadTTLs, &ttl, expiring)
	t.preloadTTLs = appendTTLs(t.preloadTTLs, nil, 1-expiring)
	table[f.name] = t
}

// addStage adds a stage of a preload of command lines.
func (table turnoverTable) addStage(stage *program) {
	for _, p := range stage.picks {
		for r, call := range p.calls() {
			for _, t := range table.ofLine(stage.keyspace, call) {
				t.preloaded = t.preloaded || r.write
				if ttl := call.lifeChange().ttl; ttl != nil {
					t.preloadTTLs = appendTTLs(t.preloadTTLs, ttl, 1)
				}
			}
		}
	}
}

// keyOutcome is what the commands of one operation have done to the keys of a pattern.
type keyOutcome struct {
	created, renewed, deleted float64 // numbers of keys
	ttl                       *lifetime
}

// addPick adds an operation of the load. Only its outcome counts: a DEL before an HSET loses no key.
func (table turnoverTable) addPick(w *Workload, p *pick) {
	onNewKeys := p.request.insert || (p.write != nil && p.write.request.insert)
	if onNewKeys || p.share == 0 {
		return
	}
	outcomes := map[*turnover]keyOutcome{}
	for r, call := range p.calls() {
		for t, keys := range table.ofCall(w.load, p, call) {
			outcome := outcomes[t]
			change := call.lifeChange()
			justWritten := p.write != nil || outcome.created > 0
			if call.countsAsRead() && !justWritten {
				t.addReads(r, p.share*keys)
				if !w.HasCommands() && w.fills(r) {
					change = lifeChange{ifAbsent: true, ttl: w.fillTTL(t.family)}
				}
			}
			outcomes[t] = outcome.after(call, change, keys)
		}
	}
	for t, outcome := range outcomes {
		t.creates += p.share * outcome.created
		t.renews += p.share * outcome.renewed
		t.deletes += p.share * outcome.deleted
		if outcome.renewed > 0 || outcome.ttl != nil {
			t.loadTTLs = appendTTLs(t.loadTTLs, outcome.ttl, p.share*max(outcome.created, outcome.renewed))
		}
	}
}

// after returns the outcome after a further command on some keys.
func (o keyOutcome) after(call *callProgram, change lifeChange, keys float64) keyOutcome {
	if slices.Contains([]string{"DEL", "UNLINK", "GETDEL"}, call.verb) {
		return keyOutcome{deleted: keys}
	}
	if change.ifAbsent {
		o.created = keys
		o.deleted = 0
		o.ttl = cmp.Or(o.ttl, change.ttl)
	}
	if change.ifPresent {
		o.renewed = keys
		o.ttl = change.ttl
	}
	return o
}

func (t *turnover) addReads(r *requestProgram, keys float64) {
	t.reads += keys
	if r.keyDraw != nil {
		t.popularity = r.keyDraw.popularity
	}
}

// countsAsRead reports whether the command counts towards the hit ratio.
func (c *callProgram) countsAsRead() bool {
	if c.verb == "SET" {
		return c.option("GET") >= 0
	}
	return keyspec.EvidenceOf([]byte(c.verb)) != 0
}

// ofCall returns the mean number of keys that a command of the load names in each pattern.
func (table turnoverTable) ofCall(load *program, p *pick, call *callProgram) map[*turnover]float64 {
	keys := map[*turnover]float64{}
	for _, t := range table.ofLine(load.keyspace, call) {
		keys[t]++
	}
	for _, s := range call.steps {
		switch s.kind {
		case argKey:
			keys[table[cmp.Or(s.family, p.familyOf(call)).name]]++
		case argKeys, argPairs:
			keys[table[p.familyOf(call).name]] += call.items.mean()
		}
	}
	return keys
}

// ofLine returns the turnover of each key in a command line, and none for a command on families.
func (table turnoverTable) ofLine(space *keyspace, call *callProgram) (all []*turnover) {
	if space == nil {
		return nil
	}
	args := exampleOf(call.words, "1")
	command := keyspec.Find(args)
	if command == nil {
		return nil
	}
	keys, _ := command.Keys(nil, args) // an invalid command changes nothing
	for _, key := range keys {
		pattern, count := space.patternOf(call.words[key.Arg])
		if table[pattern] == nil {
			table[pattern] = &turnover{family: &space.family, keys: count}
		}
		all = append(all, table[pattern])
	}
	return all
}

// patternOf returns a text that is the same for words which name the same keys, such as {key} and
// key:{n}. It also returns the number of those keys, as far as the word tells.
func (k *keyspace) patternOf(word lineWord) (pattern string, keys float64) {
	drawn, numbers := 1.0, 1.0
	for _, part := range word {
		switch part.kind {
		case argText:
			pattern += part.word
		case argLineKey:
			pattern += k.keyName.before + "{n}" + k.keyName.after
			drawn = float64(k.keys)
		case argLineN:
			pattern += "{n}"
			drawn = float64(k.keys)
		case argNumber:
			pattern += "{n}"
			numbers *= float64(part.span) + 1
		default:
			pattern += fmt.Sprintf("{%d:%s}", part.kind, part.word)
			drawn = float64(k.keys)
		}
	}
	return pattern, drawn * numbers
}
