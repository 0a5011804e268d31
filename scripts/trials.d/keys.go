package main

import (
	"fmt"
	"math/rand/v2"
	"strconv"

	"slotbench/internal/base/lists"
	"slotbench/internal/redis/resp"
)

const letters = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+-"

// randomText returns n random letters and digits, which hardly compress.
func randomText(random *rand.Rand, n int) string {
	text := make([]byte, n)
	for i := range text {
		text[i] = letters[random.IntN(len(letters))]
	}
	return string(text)
}

// elements returns n random strings of the given length. If the function before
// is not nil, its result is inserted ahead of each string.
func elements(r *rand.Rand, n, length int, before func(r *rand.Rand, i int) string) (args []string) {
	for i := range n {
		if before != nil {
			args = append(args, before(r, i))
		}
		args = append(args, randomText(r, length))
	}
	return args
}

// texts returns the elements of an array reply as strings.
func texts(v resp.Value) []string {
	return lists.Map(v.Elems, func(e resp.Value) string { return e.Text })
}

// shownKeys is the largest number of keys that a message names.
const shownKeys = 5

// versionedKey is a key whose only writer writes increasing numbers, so that a
// reader can detect a lost write.
type versionedKey struct {
	name                string
	tried, acknowledged int
}

// versionedKeys returns n keys whose names are prefix followed by a number.
func versionedKeys(prefix string, n int) []versionedKey {
	keys := make([]versionedKey, n)
	for i := range keys {
		keys[i].name = prefix + strconv.Itoa(i)
	}
	return keys
}

// write calls the function set with the next version, and returns its error.
func (k *versionedKey) write(set func(version string) error) error {
	k.tried++
	err := set(strconv.Itoa(k.tried))
	if err == nil {
		k.acknowledged = k.tried
	}
	return err
}

// check returns an error if value is not a possible value of the key. "" stands
// for a missing key.
func (k *versionedKey) check(value string) error {
	if found, _ := strconv.Atoi(value); found < k.acknowledged || found > k.tried {
		return fmt.Errorf("%s: %q, want %d to %d", k.name, value, k.acknowledged, k.tried)
	}
	return nil
}
