package library

import (
	"fmt"
	"slices"
	"strings"
)

// Refusal says why a library cannot do what the user asks for.
type Refusal string

func (r Refusal) Error() string { return string(r) }

// refusal returns a Refusal if the driver has refused its settings, or if it
// lists the flags that it follows and lacks a given one.
func (g *Greeting) refusal(given []string) error {
	if g.Refused != "" {
		return Refusal(g.Refused)
	}
	lacking := slices.DeleteFunc(slices.Clone(given), func(flag string) bool { return slices.Contains(g.Follows, flag) })
	if g.Follows == nil || len(lacking) == 0 {
		return nil
	}
	return Refusal(fmt.Sprintf(`%s: not among the flags that this driver for %s follows ("follows" in its first line)`,
		strings.Join(lacking, ", "), g.Library))
}

// Unconfirmed returns the given flags if the driver does not say which flags it
// follows. Such a driver may ignore them.
func (d *Driver) Unconfirmed() []string {
	d.running.Lock()
	defer d.running.Unlock()
	for _, p := range d.processes {
		if p != nil && p.greeting.Follows == nil {
			return d.options.Settings.Given
		}
	}
	return nil
}
