package run

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"slotbench/internal/app"
	"slotbench/internal/app/run/system"
	"slotbench/internal/base/lists"
	"slotbench/internal/base/notice"
	"slotbench/internal/redis/keyspec"
	"slotbench/internal/redis/product"
	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/redis/tuning"
	"slotbench/internal/text/human"
	"slotbench/targets"
	"slotbench/targets/products"
	"slotbench/workloads"
	"slotbench/workloads/replay"
)

// This file checks whether a target has the commands of recorded or fitted traffic. It asks
// with COMMAND, and sends none of them.

var commandsLacking = notice.DefineProminent("target_lacks_commands")

// ChooseTarget replaces the default target if the reference server lacks commands of recorded or
// fitted traffic. It takes the recorded product from PATH, or for a bare log any that has them.
// It leaves faults of the options to Prepare.
func (r *Runner) ChooseTarget(ctx context.Context, o *Options) error {
	if o.System.Target+o.System.Control+o.System.NodeBinary != "" || (o.Workload != "" && !replay.Rereadable(o.Workload)) || !o.Replay.Rereadable() {
		return nil
	}
	s := &Setup{Options: *o, runner: r, typed: *o}
	if ctx.Err() != nil || s.loadSpec() != nil || s.setReplay() != nil {
		return nil
	}
	uses := s.recordedUses(ctx)
	if len(uses) == 0 {
		return nil
	}
	lacking, err := lackedLocally(ctx, products.Reference, uses)
	if len(lacking) == 0 {
		return err
	}
	recorded := cmp.Or(s.Spec.Run.Recorded, &tuning.Server{})
	problem := "the built-in server lacks " + human.Enumerate(lacking, "and")
	remedy := "name such a server with --target URL"
	for _, p := range products.All {
		if !p.Installed() || (recorded.Product != "" && p.Target != "local:"+recorded.Product) {
			continue
		}
		if lacking, err := lackedLocally(ctx, p.Target, uses); err == nil && len(lacking) == 0 {
			r.Progress.Note(fmt.Sprintf("%s, so the system is %s", problem, p.Target))
			o.System.Target = p.Target
			return nil
		}
		remedy = fmt.Sprintf("PATH has no such %s, so add --target %s --binary FILE, or --target URL", p.Program, p.Target)
	}
	if recorded.Product == "" || ctx.Err() != nil { // a log may have lines that no server accepts
		return context.Cause(ctx)
	}
	return app.Usagef("%s; nothing was sent. The traffic was recorded on %s: %s. With --target %s, those requests fail",
		problem, human.Clean(recorded.String()), remedy, products.Reference)
}

// checkUses warns of recorded commands that the target lacks.
func (s *Setup) checkUses(ctx context.Context, cluster targets.Cluster) (notices notice.List) {
	lacking := lacked(asking(ctx, cluster), s.recordedUses(ctx))
	if len(lacking) == 0 {
		return nil
	}
	needed := "one that has them"
	if recorded := s.Spec.Run.Recorded; recorded != nil && recorded.Product != "" {
		needed = human.Clean(recorded.String()) + ", as recorded"
	}
	notices.Addf(commandsLacking, "the system lacks %s, so those requests fail: use %s", human.Enumerate(lacking, "and"), needed)
	return notices
}

// recordedUses returns the commands of recorded or fitted traffic, and none for other workloads.
func (s *Setup) recordedUses(ctx context.Context) map[keyspec.Use]bool {
	if s.uses != nil {
		return s.uses(ctx)
	}
	if s.Spec.Run.Recorded == nil {
		return nil
	}
	uses := map[keyspec.Use]bool{}
	for _, m := range s.Spec.Operations {
		for _, form := range append(lists.Map(m.Steps, func(step workloads.Step) string { return step.Command }), m.Command) {
			words := bytes.Fields([]byte(form))
			if c := keyspec.Find(words); c != nil {
				use := c.Use(words)
				use.Words = 0 // a placeholder may stand for several
				uses[use] = true
			}
		}
	}
	return uses
}

// lackedLocally starts one server of a product, and returns what it lacks.
func lackedLocally(ctx context.Context, target string, uses map[keyspec.Use]bool) (lacking []string, err error) {
	scratch := system.Options{Target: target, Nodes: 1}
	err = scratch.With(ctx, func(cluster targets.Cluster) error {
		lacking = lacked(asking(ctx, cluster), uses)
		return context.Cause(ctx)
	})
	return lacking, err
}

// lacked names the uses that a server is known to lack, sorted.
func lacked(ask tuning.Ask, uses map[keyspec.Use]bool) (lacking []string) {
	if len(uses) == 0 {
		return nil
	}
	if arity, _ := arityOf(ask, "GET"); arity != 2 { // it does not describe its commands
		return nil
	}
	byName := map[string][]keyspec.Use{}
	for use := range uses {
		byName[use.Name] = append(byName[use.Name], use)
	}
	for name, uses := range byName {
		arity, known := arityOf(ask, name)
		for _, use := range uses {
			switch {
			case !known:
			case arity == 0:
				lacking = append(lacking, name)
			case use.Option != "" && lacksOption(ask, use):
				lacking = append(lacking, name+" … "+use.Option)
			case use.Words > 0 && use.Words != arity && (arity > 0 || use.Words < -arity):
				lacking = append(lacking, name+" with "+human.Counted(use.Words-1, "argument"))
			}
		}
	}
	slices.Sort(lacking)
	return slices.Compact(lacking)
}

// arityOf returns the number of a command's words, -N for at least N, or 0 if the server lacks it.
func arityOf(ask tuning.Ask, name string) (arity int, known bool) {
	reply, err := ask("COMMAND", "INFO", name)
	if err == nil && reply != "" {
		_, err = fmt.Sscan(reply, new(string), &arity)
	}
	return arity, err == nil
}

// lacksOption reports whether a server is known to lack an option.
func lacksOption(ask tuning.Ask, use keyspec.Use) bool {
	reply, _ := ask("COMMAND", "DOCS", use.Name)
	if lines := strings.Split(reply, "\n"); slices.Contains(lines, "arguments") {
		return !slices.Contains(lines, use.Option)
	}
	info, _ := ask("INFO", "server")
	name, version := serverinfo.Parse(info).Product()
	var major int
	_, err := fmt.Sscanf(version, "%d.", &major)
	return name == product.Reference || (name == product.Redis && err == nil && major < 7)
}
