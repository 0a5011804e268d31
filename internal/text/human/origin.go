package human

import (
	"strings"
	"time"
)

// Origin says where a report comes from. Markdown and HTML show it below the title,
// since they are read long after the command was typed.
type Origin struct {
	Subject string    // what was measured or read, without passwords
	Time    time.Time // when; zero if a stored result does not say
	Version string    // of the program that did it; "" if a stored result does not say
}

// String returns the known parts on one line.
func (o Origin) String() string {
	var parts []string
	if o.Subject != "" {
		parts = append(parts, o.Subject)
	}
	if !o.Time.IsZero() {
		parts = append(parts, o.Time.UTC().Format("2006-01-02 15:04 UTC"))
	}
	if o.Version != "" {
		parts = append(parts, "slotbench "+o.Version)
	}
	return Clean(strings.Join(parts, " · "))
}
