package results

import (
	"fmt"
	"strings"

	"slotbench/internal/base/notice"
)

// This file keeps the released form of notices, and reads the records that have no other.

// The levels of a Check.
const (
	LevelNote    = "note"
	LevelWarning = "warning"
)

// Check is a Notice without its code and metrics.
type Check struct {
	Level string `json:"level"` // LevelNote or LevelWarning
	Text  string `json:"text"`
}

func checksOf(notices Notices) (checks []Check) {
	for _, n := range notices {
		check := Check{Level: LevelNote, Text: n.Text}
		if n.Serious() {
			check.Level = LevelWarning
		}
		checks = append(checks, check)
	}
	return checks
}

func (c Check) notice() Notice {
	switch {
	case c.Level != LevelWarning:
		return notice.FromSentences(notice.Note, c.Text)[0]
	case c.ErrorReplies() != "":
		return RequestsFailed.New(c.Text)
	}
	return notice.FromSentences(notice.Warning, c.Text)[0]
}

// Checks holds notes and warnings that are collected for a Record.
type Checks []Check

// Notef adds a remark that helps to understand the results.
func (c *Checks) Notef(format string, args ...any) {
	*c = append(*c, Check{Level: LevelNote, Text: fmt.Sprintf(format, args...)})
}

// Warnf adds a warning: a result may be wrong.
func (c *Checks) Warnf(format string, args ...any) {
	*c = append(*c, Check{Level: LevelWarning, Text: fmt.Sprintf(format, args...)})
}

// Notef adds a note without a code. Prefer Notify.
func (r *Record) Notef(format string, args ...any) {
	(*Checks)(&r.Checks).Notef(format, args...)
}

// Warnf adds a warning without a code. Prefer Notify.
func (r *Record) Warnf(format string, args ...any) {
	(*Checks)(&r.Checks).Warnf(format, args...)
}

// FailedWith begins the warning that quotes the servers' error replies.
const FailedWith = "requests failed: "

// ErrorReplies returns the servers' error replies that a warning quotes, or "".
func (c Check) ErrorReplies() string {
	if replies, ok := strings.CutPrefix(c.Text, FailedWith); ok {
		return replies
	}
	return ""
}

// ErrorReplies returns ErrorExamples, or what an older record has in its place.
func (r *Record) ErrorReplies() string {
	if r.ErrorExamples != "" {
		return r.ErrorExamples
	}
	for _, check := range r.Checks {
		if replies := check.ErrorReplies(); replies != "" {
			return replies
		}
	}
	return ""
}
