package run

import (
	"context"
	"slices"
	"strings"

	"slotbench/internal/app/engine/preflight"
)

// Question is what a user should know before a run on an existing server.
type Question struct {
	Text   string           // what the run does, in numbers; "" if there is nothing to ask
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
		s.runner.Progress.Say("%s", busy)
		return Question{}, nil
	}
	return Question{strings.TrimSpace(busy + " " + statement.Question()), flags, statement.Length()}, nil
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
	o.OverwriteAsked = slices.Contains(q.Flags, preflight.Overwrite)
	return o
}
