package run

import (
	"encoding/csv"
	"slices"
	"strings"

	"slotbench/internal/app"
	"slotbench/internal/load/timeline"
)

// The events exec and command may hold secrets, and a command line reaches records, the names of
// systems and folders, hints and errors. So their arguments are taken out of it before anything else
// reads it, and only the planning of events gets them back.

// HiddenEvents holds the events of a command line that have such arguments, under the texts that stand for them.
type HiddenEvents map[string]string

// Parse parses an event, whose text may stand for a hidden one.
func (h HiddenEvents) Parse(text string) (timeline.Event, error) {
	if whole, isHidden := h[text]; isHidden {
		text = whole
	}
	return timeline.Parse(text)
}

// HideEvents returns a command line in which each event has the text of timeline.Hide, and the
// events that this has changed. They may also be among the flags of one system, which are a single argument.
func HideEvents(words []string) ([]string, HiddenEvents, error) {
	events := HiddenEvents{}
	hidden, err := events.take(words)
	return hidden, events, err
}

// take adds the events among some words, and returns the words with those hidden.
func (h HiddenEvents) take(words []string) (hidden []string, err error) {
	hidden = slices.Clone(words)
	for i, word := range words {
		var failure error
		flag, value, hasValue := strings.Cut(word, "=")
		switch {
		case i > 0 && isEventFlag(words[i-1]):
			hidden[i], failure = h.takeEvent(word)
		case hasValue && isEventFlag(flag):
			value, failure = h.takeEvent(value)
			hidden[i] = flag + "=" + value
		case i > 0 && words[i-1] == varyFlag && strings.HasPrefix(strings.TrimLeft(word, "-"), variedEvent):
			hidden[i], failure = h.takeVaried(word)
		case flag == varyFlag && strings.HasPrefix(strings.TrimLeft(value, "-"), variedEvent):
			value, failure = h.takeVaried(value)
			hidden[i] = flag + "=" + value
		case isCommandEvent(word): // in a wrong place, so that an error will repeat it
			hidden[i], failure = h.takeEvent(word)
		case hasValue && isCommandEvent(value):
			value, failure = h.takeEvent(value)
			hidden[i] = flag + "=" + value
		case flag == "run" && followsBareCommand(words[:i]):
			return hidden[:i], app.Usagef(`put the whole event in quotes, as in --event "command node=0 run='CONFIG SET maxmemory 0' undo=none"`)
		case strings.Contains(word, "-event") || strings.Contains(word, "run="):
			hidden[i], failure = h.takeFromSystem(word)
		}
		if failure != nil {
			err = failure
		}
	}
	return hidden, err
}

// isCommandEvent reports whether a word is a valid command event. Unlike that of exec, its form is
// unmistakable.
func isCommandEvent(word string) bool {
	event, err := timeline.Parse(word)
	return err == nil && event.Kind == timeline.Command
}

// followsBareCommand reports whether the last flag among some words is --event, with a command
// event that the shell has split.
func followsBareCommand(words []string) bool {
	for i, word := range slices.Backward(words) {
		if strings.HasPrefix(word, "-") {
			flag, value, _ := strings.Cut(word, "=")
			return isEventFlag(flag) && slices.Contains(append([]string{value}, words[i+1:]...), string(timeline.Command))
		}
	}
	return false
}

// isEventFlag also accepts the usual misspellings, since their error repeats the command line.
func isEventFlag(word string) bool {
	return slices.Contains([]string{"--event", "--events", "-event"}, word)
}

func (h HiddenEvents) takeEvent(text string) (string, error) {
	hidden := timeline.Hide(text)
	if hidden == text {
		return text, nil
	}
	if other, taken := h[hidden]; taken && !isSameCommand(other, text) {
		return hidden, app.Usagef("--event %q: by chance, two commands have this digest: change one, by a space in a program or by the case of a command's name", hidden)
	}
	h[hidden] = text
	return hidden, nil
}

func isSameCommand(a, b string) bool {
	first, _ := timeline.Parse(a) // the planning reports an error
	second, _ := timeline.Parse(b)
	return first.Script == second.Script && slices.Equal(first.Run, second.Run) && slices.Equal(first.Undo, second.Undo)
}

// A sweep may have an event for each point, as in --vary 'event=exec ./a,exec ./b'.
const (
	varyFlag    = "--vary"
	variedEvent = "event="
)

// takeVaried is take for such a list.
func (h HiddenEvents) takeVaried(setting string) (string, error) {
	_, list, _ := strings.Cut(setting, "=")
	reader := csv.NewReader(strings.NewReader(list))
	reader.TrimLeadingSpace = true
	lines, err := reader.ReadAll()
	if err != nil { // the sweep would quote it
		return variedEvent, app.Usagef("--vary event=…: want events separated by commas; put one that contains a comma or a quote in double quotes")
	}
	events := slices.Concat(lines...)
	hidden := make([]string, len(events))
	afterCommand := false
	for i, event := range events {
		event = strings.TrimSpace(event)
		parsed, invalid := timeline.Parse(event)
		if afterCommand && invalid != nil && event != "" && parsed.Kind.Description().Title == "" { // perhaps the rest of a command
			return variedEvent, app.Usagef("--vary event=…: value %d is not a valid event. If a comma belongs to a command, "+
				`put that event in double quotes, as in --vary 'event="exec ./drill a,b",add-node'`, i+1)
		}
		afterCommand = afterCommand || parsed.Kind == timeline.Exec || parsed.Kind == timeline.Command
		if hidden[i], err = h.takeEvent(event); err != nil {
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
func (h HiddenEvents) takeFromSystem(argument string) (string, error) {
	var flag string
	if name, value, hasValue := strings.Cut(argument, "="); hasValue && strings.HasPrefix(name, "-") && !strings.Contains(name, " ") {
		flag, argument = name+"=", value
	}
	words := Words(argument)
	if len(words) < 2 {
		return flag + argument, nil
	}
	hidden, err := h.take(words)
	if slices.Equal(hidden, words) {
		return flag + argument, err
	}
	return flag + timeline.JoinWords(hidden), err
}
