package main

import (
	"slices"

	"github.com/spf13/pflag"

	"slotbench/internal/base/lists"
	"slotbench/internal/keys/keyset"
)

// keysetFlags are the flags that decide which keys are read, and how their servers are
// reached. None of them has a password, unless it is in a URL.
var keysetFlags = slices.Concat(filterNames, []string{
	"topology", "db", "input", "replication", "monitor", "map", "user", "password-file",
	"tls-ca", "tls-cert", "tls-key", "tls-server-name", "tls-skip-verify",
})

// readingWords returns the flags with which another command reads the same keyset.
func readingWords(flags *pflag.FlagSet) []string { return flagWords(flags, keysetFlags) }

// flagWords returns those of some flags that were given, with their values.
func flagWords(flags *pflag.FlagSet, names []string) (words []string) {
	for _, name := range names {
		flag := flags.Lookup(name)
		if !flag.Changed {
			continue
		}
		values := []string{flag.Value.String()}
		if list, ok := flag.Value.(pflag.SliceValue); ok {
			values = list.GetSlice()
		}
		if name == "topology" {
			values = lists.Map(values, keyset.Redacted)
		}
		for _, value := range values {
			if flag.NoOptDefVal == "" {
				words = append(words, "--"+name, value)
			} else if value == flag.NoOptDefVal {
				words = append(words, "--"+name)
			}
		}
	}
	return words
}
