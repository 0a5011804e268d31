package trial

import (
	"fmt"
	"math/rand/v2"
	"strconv"

	"slotbench/internal/base/lists"
	"slotbench/internal/redis/resp"
)

const letters = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+-"

// RandomText returns n random letters and digits, which hardly compress.
func RandomText(random *rand.Rand, n int) string {
	text := make([]byte, n)
	for i := range text {
		text[i] = letters[random.IntN(len(letters))]
	}
	return string(text)
}

// Elements returns n random strings of the given length. If the function before
// is not nil, its result is inserted ahead of each string.
func Elements(r *rand.Rand, n, length int, before func(r *rand.Rand, i int) string) (args []string) {
	for i := range n {
		if before != nil {
			args = append(args, before(r, i))
		}
		args = append(args, RandomText(r, length))
	}
	return args
}

// Texts returns the elements of an array reply as strings.
func Texts(v resp.Value) []string {
	return lists.Map(v.Elems, func(e resp.Value) string { return e.Text })
}

// ShownKeys is the largest number of keys that a message names.
const ShownKeys = 5

// VersionedKey is a key whose only writer writes increasing numbers, so that a
// reader can detect a lost write.
type VersionedKey struct {
	Name                string
	Tried, Acknowledged int // the last version that was sent, and the last that was confirmed
}

// VersionedKeys returns n keys whose names are prefix followed by a number.
func VersionedKeys(prefix string, n int) []VersionedKey {
	keys := make([]VersionedKey, n)
	for i := range keys {
		keys[i].Name = prefix + strconv.Itoa(i)
	}
	return keys
}

// Write calls the function set with the next version, and returns its error.
func (k *VersionedKey) Write(set func(version string) error) error {
	k.Tried++
	err := set(strconv.Itoa(k.Tried))
	if err == nil {
		k.Acknowledged = k.Tried
	}
	return err
}

// Check returns an error if value is not a possible value of the key. "" stands
// for a missing key.
func (k *VersionedKey) Check(value string) error {
	if found, _ := strconv.Atoi(value); found < k.Acknowledged || found > k.Tried {
		return fmt.Errorf("%s: %q, want %d to %d", k.Name, value, k.Acknowledged, k.Tried)
	}
	return nil
}
