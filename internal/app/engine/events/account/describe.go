package account

import (
	"fmt"
	"path/filepath"
	"strings"

	"slotbench/internal/load/timeline"
	"slotbench/internal/redis/discreet"
)

// describe says in a few words what a step did that has set no detail, and took some seconds.
func (s *StepFacts) describe(seconds float64) string {
	switch s.Kind {
	case timeline.AddNode:
		return "without slots"
	case timeline.RemoveNode:
		return "forgotten and ended"
	case timeline.ReplaceNode:
		return "forgotten; a new replica has copied the keys"
	case timeline.Failover:
		return "ordered; a replica took its place"
	case timeline.Command:
		return strings.Join(discreet.Command(s.Run), " ")
	case timeline.Exec:
		return "its output is in " + filepath.Base(s.Log)
	case timeline.Stop:
		return fmt.Sprintf("SIGSTOP for %s", s.For)
	case timeline.Kill:
		return s.describeKill(seconds)
	case timeline.Start:
		if s.Err != nil {
			return "not serving"
		}
		return fmt.Sprintf("serving%s after %.3g s", s.asVersion(), seconds)
	}
	return ""
}

func (s *StepFacts) describeKill(seconds float64) string {
	signal := "SIGKILL"
	if s.Term {
		signal = fmt.Sprintf("SIGTERM, exited after %.3g s", s.Shutdown.Seconds())
	}
	switch {
	case s.Lasts && s.OnReplica:
		return signal
	case s.Lasts && s.Ended.IsZero():
		return signal + ", not started again"
	case s.Lasts:
		return fmt.Sprintf("%s, not started again; its slots were served again after %.3g s", signal, seconds)
	}
	return fmt.Sprintf("%s, started again%s after %s, serving after %.3g s", signal, s.asVersion(), s.For, seconds)
}

// asVersion names the server that a step's binary= has started, to follow a verb; or returns "".
func (s *StepFacts) asVersion() string {
	switch {
	case s.Version != "":
		return " as " + s.Version
	case s.Binary != "":
		return " with " + s.Binary
	}
	return ""
}
