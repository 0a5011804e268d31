package keycopy

import (
	"fmt"
	"os"
	"slices"

	"slotbench/internal/text/shell"
)

// CommandLine is the command that has started a copy, without secrets. A refusal
// repeats it with the flags that would let the copy go on.
type CommandLine struct {
	Words         shell.Line
	LacksPassword bool // a URL had a user or a password
}

// to returns a sentence with the command for some purpose. A flag that has a value is followed by it.
// Without a command, the sentence names only the flags.
func (l CommandLine) to(purpose string, flags ...string) string {
	if len(l.Words) == 0 {
		return fmt.Sprintf("To %s, pass %s", purpose, shell.Join(flags))
	}
	line := slices.Clone(l.Words)
	for _, single := range []string{"--log", "--on-conflict"} { // --assume and --without add to their earlier values
		if slices.Contains(flags, single) {
			line = line.Without(single)
		}
	}
	sentence := fmt.Sprintf("To %s, run `%s`", purpose, shell.Join(append(line, flags...)))
	if l.LacksPassword {
		sentence += " with the URL's user and password"
	}
	return sentence
}

// deleteFlags returns the flags with which the next run deletes what this one may not.
func (c *copying) deleteFlags() []string {
	switch {
	case c.Delete:
		return nil
	case c.from == nil && c.Log != "":
		return []string{"--log", c.Log, "--delete"}
	}
	return []string{"--delete"}
}

// conflictError returns the error for the first key that the copy must not overwrite.
func (c *copying) conflictError(key []byte) error {
	c.conflicted.Do(func() {
		c.conflict = fmt.Errorf("the target already has the key %.200q with another value or expiry, "+
			"and the copy overwrites nothing unless you ask for it. %s%s. %s", key, c.adviseOtherLog(key),
			c.CommandLine.to("keep the target's values", "--on-conflict", string(Skip)),
			c.CommandLine.to("take the source's", "--on-conflict", string(Replace)))
	})
	return c.conflict
}

// adviseOtherLog returns sentences about the latest other log that lists a key, or "" if there is none.
func (c *copying) adviseOtherLog(key []byte) string {
	for _, l := range c.otherLogs {
		if logLists(l.path, key) {
			return fmt.Sprintf("A copy from %s wrote that key, and nothing shows that this source is the same. %s. ",
				l.newest.sourceName(), c.CommandLine.to("continue that copy if it is, now and in future", "--log", l.path))
		}
	}
	return ""
}

// logLists reports whether the copies in a log have written a key. It takes no lock, since
// that could make another copy fail. A log that cannot be read lists nothing.
func logLists(path string, key []byte) (listed bool) {
	file, err := os.Open(path)
	if err != nil {
		return false
	}
	defer file.Close()
	_, err = ReadLog(file, func(l *LogLine) error {
		if slices.ContainsFunc(l.Keys, func(k LogKey) bool { return slices.Equal(k.Name, key) }) {
			listed = l.Event == EventWrite
		}
		return nil
	})
	return listed && err == nil
}
