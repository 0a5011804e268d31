package preflight

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"slotbench/internal/app"
	"slotbench/internal/app/engine/exposure"
	"slotbench/internal/app/engine/targetstate"
	"slotbench/internal/app/engine/writers"
	"slotbench/internal/app/lostwrites"
	"slotbench/internal/base/lists"
	"slotbench/internal/base/notice"
	"slotbench/internal/redis/discreet"
	"slotbench/internal/redis/keyspec"
	"slotbench/internal/redis/redisclient"
	"slotbench/internal/redis/resp"
	"slotbench/internal/redis/scriptkeys"
	"slotbench/internal/text/shell"
	"slotbench/workloads"
)

// The flags of consent.
const (
	AllowData       = "--allow-data"
	Overwrite       = "--overwrite"
	AllowEviction   = "--allow-eviction"
	AllowLostWrites = lostwrites.Flag
)

// Need is a reason why a run must not begin.
type Need struct {
	Flag   string // the consent that would let it begin; "" if none would
	Reason string
	Remedy string // what the user can do, the flag included
}

// Statement says what a run will do to its target.
type Statement struct {
	// Writes is false if the run changes no key. It then takes no lock on its prefix,
	// and has nothing to remove.
	Writes bool
	// LoadWrites is Writes without the preload.
	LoadWrites bool
	Objects    []Object // what it creates or replaces besides keys
	Memory     *Memory
	Writers    *writers.Guard // looks for other clients' writes; nil if no event needs that
	// Exposure says what its migrations mean for other clients.
	Exposure exposure.Exposure
	// PerSec limits the commands outside the load: checks, preload, read-back and
	// clean-up. 0 means no limit. Throttle enforces it.
	PerSec   float64
	Throttle *redisclient.Throttle
	// Shared is true if the target may hold keys that neither this run nor an
	// earlier run of the same command has written.
	Shared      bool
	Needs       []Need        // empty if the run may begin
	Notices     notice.List   // for the record
	Differences notice.List   // between the target and a recorded server
	Layout      string        // how the slots of local nodes are divided; "" if that goes without saying
	Cores       *Cores        // nil without --cores
	Opening     time.Duration // how long it took to launch the target or to connect to it
	Warnings    notice.List   // about options that do not apply as given, or change the result

	run      *Run
	checking time.Duration // how long State took, which may scan all keys
	others   targetstate.Others
	foreign  []string // why keys of others may change; empty if none can
	scanned  bool     // a check has gone through the keys of others without a limit
	// unseenWriters says why other clients may write unnoticed, which the user has accepted.
	unseenWriters  error
	refusesWriters bool // one of Needs is about other clients' writes
	// ofBenchmarks is true if the run is part of a Line, and its database holds only keys that
	// the line may change without consent.
	ofBenchmarks bool
}

// State finds out what a run will do, and which consent is missing for it. It only
// reads. An error means that the run cannot work with any consent.
func (r *Run) State(ctx context.Context) (*Statement, error) {
	began := time.Now()
	notes, err := r.checkCommands()
	if err != nil {
		return nil, err
	}
	s := &Statement{run: r, Notices: notes, others: r.Earlier.others(ctx, r.Target)}
	s.LoadWrites = r.Demand.writes(ctx, r, false)
	s.Writes = s.LoadWrites || (r.preloads() && r.Demand.writes(ctx, r, true))
	if err := s.checkRole(); err != nil {
		return nil, err
	}
	s.Shared = r.Target.Attached() && !s.others.None()
	switch {
	case r.PreloadRate != nil:
		s.PerSec = *r.PreloadRate
	case s.Shared:
		s.PerSec = r.RateLimit
	}
	s.Throttle = redisclient.NewThrottle(s.PerSec)
	kept, err := s.findKept(ctx)
	if err != nil {
		return nil, err
	}
	s.ofBenchmarks = s.findLeftovers(ctx)
	unasked := kept || s.ofBenchmarks || s.lineOnlyReads()
	if finding := s.others.Finding(); finding != "" && r.Target.Attached() && !r.AllowData && !unasked {
		s.need(AllowData, "the system "+finding, "use an empty system, or add --allow-data to run the load on this one")
	}
	if s.others.AtLeast > 0 {
		s.Notices.Addf(targetNotEmpty, "the system held %s before the run", s.others.Amount())
	}
	s.findForeignKeys(ctx)
	s.findWriters(ctx)
	s.Exposure = exposure.Survey(ctx, r.Target, r.Migrations, s.Shared && !s.ofBenchmarks)
	s.checkLostWrites(ctx)
	s.findObjects(ctx)
	s.checkPrefix()
	s.checkFills()
	s.checkClients()
	s.allowConnections()
	s.estimateMemory()
	s.checkTotalMemory()
	s.checkQuota()
	s.checking = time.Since(began)
	return s, nil
}

func (s *Statement) need(flag, reason, remedy string) {
	s.Needs = append(s.Needs, Need{flag, reason, remedy})
}

// KeepsNames reports whether the run writes keys without its prefix, to be faithful to a recording.
func (s *Statement) KeepsNames() bool {
	return s.Writes && s.run.Unprefixed
}

// Flags returns the flags of consent that the run lacks. agreeable is false if
// they are not enough to let it begin.
func (s *Statement) Flags() (flags []string, agreeable bool) {
	agreeable = true
	for _, need := range s.Needs {
		if need.Flag == "" {
			agreeable = false
		} else if !slices.Contains(flags, need.Flag) {
			flags = append(flags, need.Flag)
		}
	}
	return flags, agreeable
}

// Include adds what a later run of the same command needs, so that one refusal names all
// flags.
func (s *Statement) Include(later *Statement) {
	for _, need := range later.Needs {
		if !slices.ContainsFunc(s.Needs, func(n Need) bool { return n.Flag == need.Flag }) {
			need.Reason = fmt.Sprintf("for the later run %s, %s", later.run.Name, need.Reason)
			s.Needs = append(s.Needs, need)
		}
	}
}

// Refusal returns an error that names everything that the run lacks, or nil if it
// may begin.
func (s *Statement) Refusal() error { return RefusalOf(s) }

// RefusalOf is Refusal for the runs of one command on several targets.
func RefusalOf(statements ...*Statement) error {
	var paragraphs []string
	var all Statement
	for _, s := range statements {
		if len(s.Needs) == 0 {
			continue
		}
		all.Needs = append(all.Needs, s.Needs...)
		if text := s.refusalText(); !slices.Contains(paragraphs, text) {
			paragraphs = append(paragraphs, text)
		}
	}
	if len(paragraphs) == 0 {
		return nil
	}
	command := lists.Map(statements[0].run.Command, shell.Word)
	switch flags, agreeable := all.Flags(); {
	case !agreeable || len(command) == 0:
	case strings.Contains(strings.Join(command, " "), discreet.Mark): // it lacks the arguments of an event, and so cannot be pasted
		paragraphs = append(paragraphs, "To agree, repeat your command with "+strings.Join(flags, " "))
	default:
		if slices.ContainsFunc(statements, func(s *Statement) bool { return s.run.Target.Cluster.Access().Password != "" }) {
			paragraphs = append(paragraphs, "Passwords are not shown: give them as before.")
		}
		paragraphs = append(paragraphs, "To agree:\n  "+strings.Join(append(command, flags...), " "))
	}
	return app.Usagef("%s", strings.Join(paragraphs, "\n"))
}

func (s *Statement) refusalText() string {
	var text strings.Builder
	fmt.Fprintf(&text, "the run did not begin, and wrote nothing to %s. As planned, it %s", s.run.Target.Name, s.plan(s.PreloadNote()))
	if risk := s.Exposure.Risk(); risk != "" {
		text.WriteString(" " + risk)
	}
	for _, need := range s.Needs {
		fmt.Fprintf(&text, "\n- %s: %s", need.Reason, need.Remedy)
	}
	return text.String()
}

func (OfWorkload) writes(ctx context.Context, r *Run, withPreload bool) bool {
	w := r.Workload
	if r.FillMisses || len(w.Spec().Consumers) > 0 {
		return true
	}
	ops := w.Ops()
	// --ratio 0:1 leaves a SET that is never sent. A command without a weight may have clients of its own.
	isWrite := func(op workloads.Operation) bool { return op.Write && (op.Weight > 0 || w.HasCommands()) }
	loadWrites := slices.ContainsFunc(ops[:len(ops)-1], isWrite) // the last is the preload
	if !loadWrites && !withPreload {
		return false
	}
	if !w.HasCommands() || len(w.Reach().Doubts) > 0 {
		return true
	}
	return slices.ContainsFunc(examples(w, 1, withPreload), func(frame []byte) bool {
		return slices.ContainsFunc(resp.SplitCommands(frame), func(words [][]byte) bool { return r.changesKeys(ctx, words) })
	})
}

// changesKeys reports whether a command may change a key. A workload takes more commands
// for writes: those that it does not know, and those that write only with some arguments.
func (r *Run) changesKeys(ctx context.Context, words [][]byte) bool {
	known := keyspec.Find(words)
	switch {
	case known == nil:
		return !r.onlyReads(ctx, string(words[0]))
	case known.Name == "EVAL":
		return !scriptkeys.OnlyReads(string(words[1]))
	case known.Name == "EVALSHA": // of a named script, since any other is among the doubts
		return slices.ContainsFunc(r.Workload.Scripts(), func(source string) bool { return !scriptkeys.OnlyReads(source) })
	case known.Name == "BITFIELD":
		return slices.ContainsFunc(words[2:], func(word []byte) bool {
			return bytes.EqualFold(word, []byte("SET")) || bytes.EqualFold(word, []byte("INCRBY"))
		})
	}
	keys, err := known.Keys(nil, words)
	return err != nil || slices.ContainsFunc(keys, func(key keyspec.Key) bool { return key.Effect.Has(keyspec.Writes) })
}

// onlyReads reports whether the target says that a command changes nothing.
func (r *Run) onlyReads(ctx context.Context, command string) bool {
	about, err := r.Target.Cluster.Command(ctx, 0, "COMMAND", "INFO", command)
	flags := strings.Split(about, "\n")
	return err == nil && slices.Contains(flags, "readonly") && !slices.Contains(flags, "write")
}
