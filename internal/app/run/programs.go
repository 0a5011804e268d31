package run

import (
	"encoding/csv"
	"slices"
	"strings"

	"slotbench/internal/app"
	"slotbench/internal/load/timeline"
)

// The command of an exec event may hold secrets, and a command line reaches records, the names of
// systems and folders, hints and errors. So the commands are taken out of it before anything else
// reads it, and only the planning of events gets them back.

// Programs holds the exec events of a command line, under the texts that stand for them.
type Programs map[string]string

// Parse parses an event, whose text may stand for one of the programs.
func (p Programs) Parse(text string) (timeline.Event, error) {
	if whole, isHidden := p[text]; isHidden {
		text = whole
	}
	return timeline.Parse(text)
}

// HidePrograms returns a command line in which each exec event has the text of timeline.Hide, and
// these events. They may also be among the flags of one system, which are a single argument.
func HidePrograms(words []string) ([]string, Programs, error) {
	programs := Programs{}
	hidden, err := programs.take(words)
	return hidden, programs, err
}

// take adds the exec events among some words, and returns the words with those hidden.
func (p Programs) take(words []string) (hidden []string, err error) {
	hidden = slices.Clone(words)
	for i, word := range words {
		var failure error
		flag, value, hasValue := strings.Cut(word, "=")
		switch {
		case i > 0 && isEventFlag(words[i-1]):
			hidden[i], failure = p.takeEvent(word)
		case hasValue && isEventFlag(flag):
			value, failure = p.takeEvent(value)
			hidden[i] = flag + "=" + value
		case i > 0 && words[i-1] == varyFlag && strings.HasPrefix(strings.TrimLeft(word, "-"), variedEvent):
			hidden[i], failure = p.takeVaried(word)
		case flag == varyFlag && strings.HasPrefix(strings.TrimLeft(value, "-"), variedEvent):
			value, failure = p.takeVaried(value)
			hidden[i] = flag + "=" + value
		case strings.Contains(word, "-event") && strings.Contains(word, string(timeline.Exec)):
			hidden[i], failure = p.takeFromSystem(word)
		}
		if failure != nil {
			err = failure
		}
	}
	return hidden, err
}

// isEventFlag also accepts the usual misspellings, since their error repeats the command line.
func isEventFlag(word string) bool {
	return slices.Contains([]string{"--event", "--events", "-event"}, word)
}

func (p Programs) takeEvent(text string) (string, error) {
	hidden := timeline.Hide(text)
	if hidden == text {
		return text, nil
	}
	if other, taken := p[hidden]; taken && !isSameCommand(other, text) {
		return hidden, app.Usagef("--event %q: by chance, two commands have this digest: add a space between two words of one", hidden)
	}
	p[hidden] = text
	return hidden, nil
}

func isSameCommand(a, b string) bool {
	first, _ := timeline.Parse(a) // the planning reports an error
	second, _ := timeline.Parse(b)
	return first.Script == second.Script
}

// A sweep may have an event for each point, as in --vary 'event=exec ./a,exec ./b'.
const (
	varyFlag    = "--vary"
	variedEvent = "event="
)

// takeVaried is take for such a list.
func (p Programs) takeVaried(setting string) (string, error) {
	_, list, _ := strings.Cut(setting, "=")
	reader := csv.NewReader(strings.NewReader(list))
	reader.TrimLeadingSpace = true
	lines, err := reader.ReadAll()
	if err != nil { // the sweep would quote it
		return variedEvent, app.Usagef("--vary event=…: want events separated by commas; put one that contains a comma or a quote in double quotes")
	}
	events := slices.Concat(lines...)
	hidden := make([]string, len(events))
	afterProgram := false
	for i, event := range events {
		event = strings.TrimSpace(event)
		parsed, invalid := timeline.Parse(event)
		if afterProgram && invalid != nil && event != "" && parsed.Kind.Description().Title == "" { // perhaps the rest of a command
			return variedEvent, app.Usagef("--vary event=…: value %d is not a valid event. If a comma belongs to a command, "+
				`put that event in double quotes, as in --vary 'event="exec ./drill a,b",add-node'`, i+1)
		}
		afterProgram = afterProgram || parsed.Kind == timeline.Exec
		if hidden[i], err = p.takeEvent(event); err != nil {
			return variedEvent, err
		}
	}
	if slices.Equal(hidden, events) {
		return setting, nil
	}
	var text strings.Builder
	err = csv.NewWriter(&text).WriteAll([][]string{hidden})
	return variedEvent + strings.TrimSpace(text.String()), err
}

// takeFromSystem is take for an argument that holds flags, such as 'local:redis --event "exec ./drill"'.
func (p Programs) takeFromSystem(argument string) (string, error) {
	var flag string
	if name, value, hasValue := strings.Cut(argument, "="); hasValue && strings.HasPrefix(name, "-") && !strings.Contains(name, " ") {
		flag, argument = name+"=", value
	}
	words := Words(argument)
	if len(words) < 2 {
		return flag + argument, nil
	}
	hidden, err := p.take(words)
	if slices.Equal(hidden, words) {
		return flag + argument, err
	}
	return flag + timeline.JoinWords(hidden), err
}
