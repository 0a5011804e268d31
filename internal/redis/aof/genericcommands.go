package aof

import (
	"slotbench/internal/redis/rdb"
	"slotbench/internal/redis/slot"
)

var genericCommands = map[string]handler{
	"SELECT":         {2, func(s *Keyspace, c *Command) { s.selected = c.number(1, s.selected) }},
	"FLUSHALL":       {1, (*Keyspace).flushAll},
	"FLUSHDB":        {1, func(s *Keyspace, c *Command) { s.flush(s.selected) }},
	"SWAPDB":         {3, (*Keyspace).swap},
	"DEL":            {2, (*Keyspace).delete},
	"UNLINK":         {2, (*Keyspace).delete},
	"RENAME":         {3, (*Keyspace).rename},
	"RENAMENX":       {3, (*Keyspace).rename},
	"MOVE":           {3, (*Keyspace).moveKey},
	"COPY":           {3, (*Keyspace).copyKey},
	"RESTORE":        {4, (*Keyspace).restore},
	"RESTORE-ASKING": {4, (*Keyspace).restore},
	"SORT":           {2, (*Keyspace).sort},
	"CLUSTER":        {3, (*Keyspace).emptySlots},
	"TRIMSLOTS":      {5, (*Keyspace).emptySlots},
}

// nothing is the handler of commands that do not change the keys.
func nothing(*Keyspace, *Command) {}

func (s *Keyspace) flushAll(*Command) {
	for db := range s.dbs {
		s.flush(db)
	}
}

func (s *Keyspace) swap(c *Command) {
	a, b := c.number(1, 0), c.number(2, 0)
	s.dbs[a], s.dbs[b] = s.db(b), s.db(a)
}

func (s *Keyspace) delete(c *Command) {
	for _, name := range c.Args[1:] {
		s.remove(s.selected, name)
	}
}

func (s *Keyspace) rename(c *Command) {
	from, to := c.Args[1], c.Args[2]
	k, there := s.source(from)
	if !there || string(from) == string(to) || c.is(0, "RENAMENX") && s.taken(s.selected, to) {
		return
	}
	s.drop(s.selected, from)
	s.put(s.selected, to, k)
}

func (s *Keyspace) moveKey(c *Command) {
	name, to := c.Args[1], c.number(2, s.selected)
	k, there := s.source(name)
	if !there || to == s.selected || s.taken(to, name) {
		return
	}
	s.drop(s.selected, name)
	s.put(to, name, k)
}

// copyKey applies COPY source destination [DB number] [REPLACE].
func (s *Keyspace) copyKey(c *Command) {
	to := s.selected
	if at := c.option(3, "DB"); at > 0 {
		to = c.number(at+1, to)
	}
	k, there := s.source(c.Args[1])
	if !there || c.option(3, "REPLACE") == 0 && s.taken(to, c.Args[2]) {
		return
	}
	k.value = s.copyOf(k.value)
	s.put(to, c.Args[2], k)
}

// restore applies RESTORE key ttl payload [REPLACE] …; the payload contains the
// type.
func (s *Keyspace) restore(c *Command) {
	e, t, version, value := rdb.SkimDump(c.Args[3], len(c.Args[1]))
	if bytes, ok := s.estimator.Dump(string(c.Args[1]), c.Args[3]); ok {
		e.MemoryBytes = bytes
	}
	e.Key = c.Args[1]
	k := s.loaded(&e, t, version, value)
	if c.option(4, "ABSTTL") > 0 {
		k.expiry = c.expiry(2, unixMillis)
	} else {
		k.expiry = c.expiry(2, inMillis)
	}
	s.put(s.selected, c.Args[1], k)
}

// sort applies SORT key … STORE destination, whose result is a list.
func (s *Keyspace) sort(c *Command) {
	var to []byte
	gets, from, count := 0, 0, -1
	for i := 2; i < len(c.Args); i++ {
		switch {
		case i+1 == len(c.Args):
		case c.is(i, "STORE"):
			i++
			to = c.Args[i]
		case c.is(i, "GET"):
			i++
			gets++
		case c.is(i, "BY"):
			i++
		case c.is(i, "LIMIT"):
			from, count = c.number(i+1, 0), c.number(i+2, -1)
			i += 2
		}
	}
	if to == nil {
		return
	}
	source := s.collection(c.Args[1])
	result := collection{texts: true, large: source.large, minLen: limited(source.minLen, from, count), maxLen: limited(source.maxLen, from, count)}
	if source.maxLen > 0 {
		result.textBytes = source.textBytes / source.maxLen * result.maxLen
	}
	result.minLen *= uint64(max(gets, 1))
	result.maxLen *= uint64(max(gets, 1))
	s.store(to, rdb.List, &result)
}

// limited returns how many of n elements remain after LIMIT with the given
// offset and count. A negative count means no limit.
func limited(n uint64, from, count int) uint64 {
	n -= min(n, uint64(max(from, 0)))
	if count >= 0 {
		n = min(n, uint64(count))
	}
	return n
}

// store stores a result in a key, or removes the key if the result is empty.
// Logs only contain commands that changed something. So if the key did not
// exist, the result has at least one element.
func (s *Keyspace) store(name []byte, kind rdb.Kind, result *collection) {
	if _, there := s.find(name); !there && result.maxLen > 0 {
		result.minLen = max(result.minLen, 1)
	}
	if result.maxLen == 0 {
		s.remove(s.selected, name)
		return
	}
	s.put(s.selected, name, key{value: result, kind: kind})
}

// emptySlots marks slots whose keys the server has deleted. sweep removes the
// keys of all these slots before the next command. Removing them slot by slot
// would be slow, because a log may name thousands of slots and each search goes
// through all keys.
func (s *Keyspace) emptySlots(c *Command) { s.emptied.addEmptied(c) }

// sweep removes the keys of the slots that emptySlots has marked.
func (s *Keyspace) sweep() {
	for db, keys := range s.dbs {
		for name := range keys {
			if s.emptied[slot.Of([]byte(name))] {
				s.remove(db, []byte(name))
			}
		}
	}
	s.emptied = nil
}
