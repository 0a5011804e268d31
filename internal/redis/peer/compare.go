package peer

import (
	"fmt"
	"slices"
	"strconv"

	"slotbench/internal/redis/resp"
)

// Ask sends a command to a server and returns the reply.
type Ask func(args ...string) resp.Value

// Differences compares all keys of two servers. It returns each key that
// differs, together with both values, and stops at the given maximum number of
// differences. The data must not change during the comparison.
func Differences(a, b Ask, most int) (differences []string) {
	all := make(map[string]bool)
	for _, ask := range []Ask{a, b} {
		for _, key := range ask("KEYS", "*").Elems {
			all[key.Text] = true
		}
	}
	for key := range all {
		inA, inB := contents(a, key), contents(b, key)
		if !slices.Equal(inA, inB) {
			differences = append(differences, fmt.Sprintf("%q: %.300q and %.300q", key, inA, inB))
			if len(differences) == most {
				return differences
			}
		}
	}
	return differences
}

// contents returns the value, type and expiry of a key. Servers differ in the
// order of unordered elements and in the format of scores, so contents sorts the
// elements and reformats the scores.
func contents(ask Ask, key string) []string {
	kind := ask("TYPE", key).Text
	read, step := []string{"GET", key}, 0
	switch kind {
	case "list":
		read = []string{"LRANGE", key, "0", "-1"}
	case "set":
		read, step = []string{"SMEMBERS", key}, 1
	case "hash":
		read, step = []string{"HGETALL", key}, 2
	case "zset":
		read, step = []string{"ZRANGE", key, "0", "-1", "WITHSCORES"}, 2
	}
	value := ask(read...)
	texts := []string{value.Text}
	for i, e := range value.Elems {
		text := e.Text
		if score, err := strconv.ParseFloat(text, 64); kind == "zset" && i%2 == 1 && err == nil {
			text = strconv.FormatFloat(score, 'g', -1, 64)
		}
		if step == 2 && i%2 == 1 {
			texts[len(texts)-1] += " " + text
		} else {
			texts = append(texts, text)
		}
	}
	if step > 0 {
		slices.Sort(texts)
	}
	return append(texts, kind, ask("PEXPIRETIME", key).Text)
}
