package moves

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"slotbench/internal/redis/resp"
	"slotbench/scripts/trials.d/trial"
)

// kinds holds, for each type of key, the command that adds an entry, the
// command that reads the key, and a function that extracts the entries from the
// reply.
var kinds = []struct {
	name    string
	add     func(key, entry string, number int) []string
	read    func(key string) []string
	entries func(v resp.Value) []string
}{
	{"string", func(key, entry string, _ int) []string { return []string{"APPEND", key, entry + ";"} },
		func(key string) []string { return []string{"GET", key} },
		func(v resp.Value) []string {
			if v.Text == "" {
				return nil
			}
			return strings.Split(strings.TrimSuffix(v.Text, ";"), ";")
		}},
	{"list", func(key, entry string, _ int) []string { return []string{"RPUSH", key, entry} },
		func(key string) []string { return []string{"LRANGE", key, "0", "-1"} }, trial.Texts},
	{"set", func(key, entry string, _ int) []string { return []string{"SADD", key, entry} },
		func(key string) []string { return []string{"SMEMBERS", key} }, byNumber},
	{"hash", func(key, entry string, _ int) []string { return []string{"HSET", key, entry, entry} },
		func(key string) []string { return []string{"HVALS", key} }, byNumber},
	{"zset", func(key, entry string, number int) []string {
		return []string{"ZADD", key, strconv.Itoa(number), entry}
	},
		func(key string) []string { return []string{"ZRANGE", key, "0", "-1"} }, trial.Texts},
}

// byNumber returns the entries of a reply in the order in which they were
// written. Sets and hashes do not keep that order.
func byNumber(v resp.Value) []string {
	entries := trial.Texts(v)
	slices.SortFunc(entries, func(a, b string) int { return cmp.Compare(numberOf(a), numberOf(b)) })
	return entries
}

// numberOf returns the number at the beginning of an entry.
func numberOf(entry string) int {
	digits, _, _ := strings.Cut(entry, ":")
	n, _ := strconv.Atoi(digits)
	return n
}

// movesKey holds the expected content of a key: the entries at the last read,
// and the changes since then. Each key has only one writer.
type movesKey struct {
	name    string
	kind    int
	large   bool
	written int      // number of entries written so far; each begins with its number
	known   []string // the entries at the last read
	since   []movesChange
}

// movesChange is an added entry, or the deletion of the key if entry is "".
type movesChange struct {
	entry  string
	unsure bool // no answer came, so the change may or may not have been executed
}

// maxUnsure is the number of unanswered changes that judge considers per key. Each may or
// may not have been executed, so judge tries up to 2^maxUnsure combinations.
const maxUnsure = 12

// judge compares the entries found in a key with the changes that its writer
// made. Each acknowledged entry must be there exactly once, in the right order.
func (k *movesKey) judge(found []string) (lost, doubled int, fault string) {
	var unsure []int
	for i, c := range k.since {
		if c.unsure && len(unsure) < maxUnsure {
			unsure = append(unsure, i)
		}
	}
	for mask := range 1 << len(unsure) {
		if slices.Equal(found, k.after(unsure, mask)) {
			k.known, k.since = found, nil
			return 0, 0, ""
		}
	}
	least, most := k.after(unsure, 0), k.after(unsure, 1<<len(unsure)-1)
	for _, e := range least {
		if !slices.Contains(found, e) && (len(unsure) == 0 || slices.Contains(most, e)) {
			lost++
		}
	}
	for i, e := range found {
		if slices.Contains(found[:i], e) || !slices.Contains(least, e) && !slices.Contains(most, e) {
			doubled++
		}
	}
	if lost+doubled == 0 {
		lost = 1 // all entries are there, but in the wrong order
	}
	fault = fmt.Sprintf("%s has the entries %s, want %s (%d of the changes unanswered)", k.name, entryNumbers(found), entryNumbers(least), len(unsure))
	k.known, k.since = found, nil
	return lost, doubled, fault
}

// after returns the expected entries of the key. unsure holds the indices of the
// unanswered changes, and the bits of mask select which of them to apply.
func (k *movesKey) after(unsure []int, mask int) []string {
	entries := slices.Clone(k.known)
	for i, c := range k.since {
		if at := slices.Index(unsure, i); at >= 0 && mask>>at&1 == 0 {
			continue
		}
		if c.entry == "" {
			entries = nil
		} else {
			entries = append(entries, c.entry)
		}
	}
	return entries
}

// entryNumbers returns the numbers of the entries in a short form: [1-5 7].
func entryNumbers(entries []string) string {
	var words []string
	for i := 0; i < len(entries); {
		from, to := numberOf(entries[i]), numberOf(entries[i])
		for i++; i < len(entries) && numberOf(entries[i]) == to+1; i++ {
			to++
		}
		if from == to {
			words = append(words, strconv.Itoa(from))
		} else {
			words = append(words, fmt.Sprintf("%d-%d", from, to))
		}
	}
	return "[" + strings.Join(words, " ") + "]"
}
