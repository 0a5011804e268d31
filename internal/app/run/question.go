package run

import (
	"context"
	"slices"
	"strings"
	"time"

	"slotbench/internal/app/engine/preflight"
	"slotbench/internal/base/lists"
)

// Question is what a user should know before a run on an existing server.
type Question struct {
	System string
	Parts  []string         // as in Statement.Question; nil if there is nothing to ask
	Flags  []string         // the consent that a yes gives
	Length preflight.Length // of the run
}

// Question returns the question for a run that lacks consent, or whose target other
// clients use. If no answer could let the run begin, it returns the run's refusal.
func (s *Setup) Question(ctx context.Context) (Question, error) {
	busy, err := s.System.BusyWarning(ctx)
	if err != nil {
		return Question{}, err
	}
	statement, err := s.DryRun(ctx)
	if err != nil {
		return Question{}, err
	}
	return s.QuestionOf(busy, statement)
}

// QuestionOf is Question for a caller that has the system's BusyWarning and the run's statement.
func (s *Setup) QuestionOf(busy string, statement *preflight.Statement) (Question, error) {
	flags, agreeable := statement.Flags()
	switch {
	case !agreeable:
		return Question{}, statement.Refusal()
	case len(flags) == 0 && busy == "":
		return Question{}, nil
	case len(flags) == 0 && s.AllowData && s.Plan.RateLimit > 0: // the user has agreed to this server, and to this load
		s.SayOnce(busy)
		return Question{}, nil
	}
	s.runner.asked.Store(s.System.Redacted(), true)
	for _, n := range statement.LossWarnings() { // the question has them
		s.runner.saidLosses.Store(n.Text, true)
	}
	return Question{s.System.Redacted(), statement.Question(busy), flags, statement.Length()}, nil
}

// Wording returns a paragraph for each system, and then what holds for all, or "" if there is nothing to ask.
func Wording(questions ...Question) string {
	questions = lists.Where(questions, func(q Question) bool { return q.Parts != nil })
	systems := lists.GroupBy(questions, func(q Question) string { return q.System })
	paragraphs := make([]string, len(systems)+1)
	for i, same := range systems {
		paragraphs[i] = same[0].Parts[0]
		for _, part := range slices.Concat(lists.Map(same, func(q Question) []string { return q.Parts[1:] })...) {
			to := &paragraphs[i]
			if len(systems) > 1 && !slices.ContainsFunc(questions, func(q Question) bool { return !slices.Contains(q.Parts, part) }) {
				to = &paragraphs[len(systems)]
			}
			if !strings.Contains(*to, part) {
				*to = strings.TrimSpace(*to + " " + part)
			}
		}
	}
	return strings.TrimSpace(strings.Join(paragraphs, "\n"))
}

// announce says what a question would have said, as soon as the run may begin.
func (s *Setup) announce(statement *preflight.Statement, opening time.Duration) {
	if s.System.Attached() && !s.runner.Progress.InSeries() {
		statement.Opening = opening
		s.SayOnce(statement.Length().Sentence())
	}
	s.SayOnce(statement.PreloadNote())
	if statement.Exposure.Warnings() == nil {
		s.SayOnce(statement.Exposure.Risk())
	}
	for _, n := range statement.Exposure.Warnings() {
		if s.isNews(s.System.Redacted() + " " + n.Subject) { // each run estimates the time anew
			s.runner.Progress.Notify(n)
		}
	}
}

// SayOnce prints a text about the run, unless another run has, or a question has described this one.
func (s *Setup) SayOnce(text string) {
	if text != "" && s.isNews(text) {
		s.runner.Progress.Say("%s", text)
	}
}

func (s *Setup) isNews(key string) bool {
	_, known := s.runner.asked.Load(s.System.Redacted())
	if !known {
		_, known = s.runner.said.LoadOrStore(key, true)
	}
	return !known
}

// Warning returns what to tell a user who cannot be asked: whether other clients use
// the target, and what the run does to it then.
func (s *Setup) Warning(ctx context.Context) (string, error) {
	busy, err := s.System.BusyWarning(ctx)
	if busy == "" {
		return "", err
	}
	statement, err := s.DryRun(ctx)
	if err != nil || len(statement.Needs) > 0 {
		return busy, err // the refusal will describe the run
	}
	return busy + " The run " + statement.Summary() + ".", nil
}

// Agreed returns the options with the consent that a yes gives.
func (q Question) Agreed(o Options) Options {
	o.AllowData = o.AllowData || slices.Contains(q.Flags, preflight.AllowData)
	o.AllowEviction = o.AllowEviction || slices.Contains(q.Flags, preflight.AllowEviction)
	o.AllowLostWrites = o.AllowLostWrites || slices.Contains(q.Flags, preflight.AllowLostWrites)
	o.OverwriteAsked = slices.Contains(q.Flags, preflight.Overwrite)
	return o
}
