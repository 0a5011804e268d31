package ledger

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// Number returns the number at the beginning of an entry.
func Number(entry string) int {
	digits, _, _ := strings.Cut(entry, ":")
	n, _ := strconv.Atoi(digits)
	return n
}

// Entries holds the expected content of a key: the entries at the last read,
// and the changes since then. Each entry begins with its number and a colon.
type Entries struct {
	known []string // the entries at the last read
	since []change
}

// change is an added entry, or the deletion of the key if entry is "".
type change struct {
	entry  string
	unsure bool // no answer came, so the change may or may not have been executed
}

// Record notes that an entry was added or, if it is "", that the key was deleted.
func (k *Entries) Record(entry string, acknowledged bool) {
	k.since = append(k.since, change{entry, !acknowledged})
}

// maxUnsure is the number of unanswered changes that Check considers per key. Each may or
// may not have been executed, so Check tries up to 2^maxUnsure combinations.
const maxUnsure = 12

// Check compares the entries found in a key with the changes that its writer
// made. Each acknowledged entry must be there exactly once, in the right order.
func (k *Entries) Check(found []string) (lost, duplicated int, fault string) {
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
		if slices.Contains(found[:i], e) || (!slices.Contains(least, e) && !slices.Contains(most, e)) {
			duplicated++
		}
	}
	if lost+duplicated == 0 {
		lost = 1 // all entries are there, but in the wrong order
	}
	fault = fmt.Sprintf("has the entries %s, want %s (%d of the changes unanswered)", entryNumbers(found), entryNumbers(least), len(unsure))
	k.known, k.since = found, nil
	return lost, duplicated, fault
}

// after returns the expected entries of the key. unsure holds the indices of the
// unanswered changes, and the bits of mask select which of them to apply.
func (k *Entries) after(unsure []int, mask int) []string {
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
		from, to := Number(entries[i]), Number(entries[i])
		for i++; i < len(entries) && Number(entries[i]) == to+1; i++ {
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
