package plan

import (
	"errors"
	"fmt"
	"strings"

	"slotbench/internal/app/engine/program"
	"slotbench/internal/app/engine/targetstate"
	"slotbench/internal/base/lists"
	"slotbench/internal/load/timeline"
	"slotbench/internal/redis/discreet"
	"slotbench/internal/redis/keyspec"
)

func (p *planner) command(s *Step) (err error) {
	if p.target.Attached() && s.Undo == nil && !s.NoUndo {
		return errors.New("an existing server must be left as it was: add undo='…' with the command that reverts this one, " +
			"or undo=none if there is nothing to revert")
	}
	s.Aim.NodeIndex, err = p.model.liveNode(s.Node)
	return err
}

func commandRisk(_ targetstate.Target, s *Step) string {
	for _, words := range [][]string{s.Run, s.Undo} {
		if words != nil && !keepsData(lists.Map(words, func(word string) []byte { return []byte(word) })) {
			return fmt.Sprintf(", depending on what %s does: loadgen sends it unchecked", discreet.Name(words[0]))
		}
	}
	return ""
}

// keepsData reports whether a command is known to change no key, function, role or setting.
func keepsData(words [][]byte) bool {
	c := keyspec.Find(words)
	if c == nil || c.Writes() {
		return false
	}
	if c.Is(keyspec.Administers) {
		return c.IsHarmless(words)
	}
	return !c.Is(keyspec.Wipes | keyspec.StoresScripts | keyspec.Unconfined)
}

func commandReshapes(event *timeline.Event) bool {
	return keyspec.Of(strings.ToUpper(event.Run[0])).Is(keyspec.Reshapes)
}

func (p *planner) exec(s *Step) error {
	p.afterProgram = true
	return program.Check(s.Script)
}

func execRisk(targetstate.Target, *Step) string {
	return ", depending on what the program does, which loadgen does not roll back"
}

// persist returns an error if a step wants to rewrite an append-only file, but the node
// has none. On an attached target, it also returns an error unless the event has
// keep=yes, since the step replaces files.
func (p *planner) persist(s *Step) error {
	about := p.target.About
	if why := about.Can.Cannot[string(s.Kind)]; why != "" {
		return fmt.Errorf("%s cannot write %s: %s", about.Product, Written(s.Kind), why)
	}
	if s.Kind.Has(timeline.RewritesLog) && about.Settings["appendonly"] == "no" {
		return errors.New("the system has no append-only file (appendonly no); " +
			"for local servers, enable it with --server-arg 'appendonly yes'")
	}
	if p.target.Attached() && !s.Keep {
		return fmt.Errorf("the system is an existing server, and %s replaces files on its disk, which cannot be undone: add keep=yes to allow it",
			Written(s.Kind))
	}
	return p.onNode(s)
}

// Written names what an event of the kind Save or Rewrite makes a server write.
func Written(kind timeline.Kind) string {
	if kind == timeline.Rewrite {
		return "the rewrite"
	}
	return "the snapshot"
}
