package results

import (
	"slices"
	"strings"

	"slotbench/internal/load/timeline"
	"slotbench/internal/text/shell"
)

// hideSecrets removes the secrets that older records have in the options of servers and libraries.
func (r *Record) hideSecrets() {
	r.Command = shell.WithoutSecrets(r.Command)
	r.Config.SystemFlags = shell.WithoutSecrets(r.Config.SystemFlags)
	for i, option := range r.Config.ServerArgs {
		r.Config.ServerArgs[i] = shell.WithoutSecret(option)
	}
	for i := range r.Flags {
		flag := &r.Flags[i]
		if hidden := shell.WithoutSecrets(flag.Words); !slices.Equal(hidden, flag.Words) {
			flag.Words = hidden
			flag.Value = shell.WithoutSecret(flag.Value)
		}
	}
}

// hideCommands gives the command events of an older record the texts that they would get today, so
// that the run is alike to a new one with the same events. Up to 0.15.0, records held the whole commands.
func (r *Record) hideCommands() {
	for i, text := range r.Config.Events {
		r.Config.Events[i] = timeline.Hide(text)
		if r.Config.Events[i] != text {
			r.replaceEvent(text, r.Config.Events[i])
		}
	}
	ofWorkload, _ := r.Config.Workload["events"].([]any)
	for i, event := range ofWorkload {
		if text, isText := event.(string); isText {
			ofWorkload[i] = timeline.Hide(text)
		}
	}
}

// replaceEvent replaces the text of an event in the record's events, and where it was the value of a flag.
func (r *Record) replaceEvent(whole, hidden string) {
	replace := func(words []string) {
		for i, word := range words {
			if flag, isValue := strings.CutSuffix(word, whole); isValue {
				words[i] = flag + hidden
			}
		}
	}
	replace(r.Command)
	replace(r.Config.SystemFlags)
	for i := range r.Flags {
		flag := &r.Flags[i]
		replace(flag.Words)
		if flag.Value == whole {
			flag.Value = hidden
		}
	}
	for i := range r.Events {
		if event := &r.Events[i]; event.Text == whole {
			event.Text = hidden
			event.Detail = "" // it was the reply
		}
	}
}
