package rehearse

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"slotbench/internal/app"
	"slotbench/internal/app/experiment"
	"slotbench/internal/app/openslot"
	"slotbench/internal/base/lists"
	"slotbench/internal/base/notice"
	"slotbench/internal/text/gate"
	"slotbench/internal/text/human"
	"slotbench/internal/text/output"
	"slotbench/results"
	"slotbench/targets"
)

// The files of a rehearsal, and the version of the report's.
const (
	reportFile   = "rehearsal.json"
	planFileName = "plan.json"
	schema       = 1
)

// Report is what a rehearsal has found. It is also the JSON, and the content of its file.
type Report struct {
	Schema     int    `json:"schema"`
	From       int    `json:"from"` // the number of primaries with slots
	To         int    `json:"to"`
	MovedSlots int    `json:"moved_slots"`
	MovedKeys  int64  `json:"moved_keys"`
	MovedBytes int64  `json:"moved_bytes"`
	BytesAre   string `json:"bytes_are"` // what all bytes of keys mean

	Started time.Time `json:"started,omitzero"`
	Tool    string    `json:"tool,omitempty"` // slotbench's version

	Methods []Method `json:"methods"`
	// Staying holds the keys that the plan leaves in place, since they are too big to move.
	Staying []BigKey `json:"keys_that_stay"`
	HotSlot *HotSlot `json:"hot_slot"` // null: none moves, or the requests are unknown
	// EqualShares is what redis-cli --cluster rebalance would do instead; null if unknown.
	EqualShares *EqualShares `json:"equal_shares"`

	// Command carries the plan out. The commands in Before add the new nodes and their
	// replicas, and those in After remove the emptied ones.
	Command       string   `json:"command"`
	Before        []string `json:"commands_before"`
	After         []string `json:"commands_after"`
	NeedsPassword bool     `json:"command_needs_password"` // the source's URL had one, which the command lacks
	// CLINeedsPassword reports whether the commands in Before and After lack a password.
	CLINeedsPassword bool `json:"redis_cli_needs_password"`
	// PlanGiven says that the plan is that of --plan.
	PlanGiven bool `json:"plan_given,omitempty"`
	// PlanDoubted says that the plan file has doubts, and PlanRefused that Command will refuse it for them.
	PlanDoubted bool `json:"plan_has_doubts"`
	PlanRefused bool `json:"plan_refused"`
	// Remedies says what may stop Command, and what to do about it. Only Report.JSON sets it.
	Remedies []string `json:"remedies"`

	// BalancedBy names the measures of Imbalance, here and in EqualShares.
	BalancedBy []string `json:"balanced_by"`

	Nodes     []Node  `json:"nodes"`
	Imbalance float64 `json:"max_over_target"` // of the fullest node afterwards
	Uneven    string  `json:"why_uneven"`      // "" unless that is far above 1
	Source    Source  `json:"source"`
	Rehearsal Setup   `json:"rehearsal"`
	Network   Network `json:"network"`

	Notices notice.List   `json:"notices"`
	Gates   []gate.Result `json:"gates"`

	doubts notice.List // until the rehearsal is finished
	ofPlan notice.List // what qualifies the plan, and not its rehearsal
	dir    string
}

// Setup describes the cluster and the load of the rehearsal.
type Setup struct {
	Target    string  `json:"target"`
	Product   string  `json:"product"` // with its version; "" if no run has begun
	Nodes     int     `json:"nodes"`
	Added     int     `json:"added_nodes"`
	Replicas  int     `json:"replicas"`
	OpsPerSec float64 `json:"ops_per_sec"`
	RateIs    string  `json:"rate_is"`
	Rest      Volume  `json:"rest"`   // what the plan moves without its big keys
	Sample    Volume  `json:"sample"` // what was built in place of Rest

	AddedReplicas int `json:"replicas_of_added_nodes"`
}

// The names of the methods in JSON and CSV.
const (
	methodKeys   = "keys"
	methodAtomic = "atomic"
	methodPushed = "pushed"
)

var (
	methodNames  = map[targets.Strategy]string{targets.KeyByKey: methodKeys, targets.Atomic: methodAtomic, targets.Pushed: methodPushed}
	methodTitles = map[string]string{methodKeys: "key by key", methodAtomic: "atomically", methodPushed: "by Dragonfly's migration"}
)

// Method holds the prediction for one way of moving slots. What was not measured is null.
type Method struct {
	Method      string `json:"method"`
	Recommended bool   `json:"recommended"` // the command uses it

	// Seconds is the time that the command takes: the sum of Source.ReadingSeconds,
	// MeasuredSeconds, ExtrapolatedSeconds and NetworkSeconds.
	Seconds     *float64 `json:"seconds"`
	SecondsLow  *float64 `json:"seconds_low"`
	SecondsHigh *float64 `json:"seconds_high"`

	PauseSeconds *float64 `json:"longest_pause_seconds"`
	PauseKey     string   `json:"longest_pause_key"` // "": no big key caused it
	P99BeforeUS  *float64 `json:"p99_before_us"`
	P99DuringUS  *float64 `json:"p99_during_us"` // while the slots without big keys move
	slowestUS    *float64 // of those requests, if they are too few for a p99

	MeasuredSeconds     float64 `json:"measured_seconds"`
	ExtrapolatedSeconds float64 `json:"extrapolated_seconds"`
	NetworkSeconds      float64 `json:"network_seconds"`
	ThrottledSeconds    float64 `json:"throttled_seconds"` // of the first two, the time in which the balancer waits
	Measured            Volume  `json:"measured"`          // what moved in the rehearsal, without the big keys
	ForkSeconds         float64 `json:"fork_seconds"`      // extrapolated to the fullest node; 0: the servers do not fork

	Verdict    string `json:"verdict"` // of the run
	Errors     int64  `json:"errors"`  // failed requests
	HarmedKeys int64  `json:"lost_or_duplicated_keys"`
	Error      string `json:"error"`

	BigKeys  []BigKey `json:"big_keys"`
	Timeline Timeline `json:"timeline"`

	// PauseMillis is PauseSeconds in the unit of the other commands. Only Report.JSON sets it.
	PauseMillis *float64 `json:"pause_ms,omitempty"`
	// The range of the real pause. Only Report.JSON sets it.
	PauseLow  float64 `json:"longest_pause_low_seconds,omitempty"`
	PauseHigh float64 `json:"longest_pause_high_seconds,omitempty"`

	LongestOpen *openslot.Estimate `json:"longest_open_slot,omitempty"` // only key by key

	run *results.Record // nil in a report that was read from a file
}

// Timeline holds the latency of a run over time.
type Timeline struct {
	Latency []Latency `json:"latency"`
	Moves   []Span    `json:"moves"`
}

// Latency holds the response times in an interval of a run.
type Latency struct {
	AtSeconds float64 `json:"at_seconds"`
	P99US     float64 `json:"p99_us"`
	MaxUS     float64 `json:"max_us"`
}

// Span is the time in which a big key moved, or the other slots.
type Span struct {
	Name      string  `json:"name"`
	AtSeconds float64 `json:"at_seconds"`
	Seconds   float64 `json:"seconds"`
}

// recommended returns the method that the command uses, or an empty one if none has run.
func (r *Report) recommended() *Method {
	if m := lists.Find(r.Methods, func(m *Method) bool { return m.Recommended }); m != nil {
		return m
	}
	return &Method{}
}

// Tables names the tables of the report besides its summary.
var Tables = []string{"times", "keys", "nodes", gate.TableName}

// Output implements experiment.Report.
func (r *Report) Output() output.Report { return experiment.Output(r, r.dir, Tables...) }

// JSON implements experiment.Content.
func (r *Report) JSON() any {
	whole := *r
	whole.Notices = r.allNotices()
	whole.Before = append([]string{}, r.Before...) // scripts iterate over these lists, so none is null
	whole.After = append([]string{}, r.After...)
	whole.Remedies = append([]string{}, lists.Map(r.remedies(), func(l human.Line) string { return l.Text })...)
	whole.Methods = slices.Clone(r.Methods)
	for i := range whole.Methods {
		whole.Methods[i].PauseMillis = millis(r.Methods[i].PauseSeconds)
		if m := &whole.Methods[i]; m.PauseSeconds != nil {
			m.PauseLow, m.PauseHigh = pauseRange(*m.PauseSeconds)
		}
	}
	return &whole
}

// store writes the report into its folder.
func (r *Report) store() error {
	text, err := json.Marshal(r.JSON())
	if err != nil {
		return err
	}
	return results.WriteFile(filepath.Join(r.dir, reportFile), append(text, '\n'))
}

// Reader reads the report of a rehearsal from its folder.
var Reader = experiment.Reader{Holds: experiment.HoldsFile(reportFile), Read: read}

func read(dir string) (experiment.Report, error) {
	path := filepath.Join(dir, reportFile)
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	r := &Report{dir: dir}
	if err := json.Unmarshal(text, r); err != nil {
		return nil, app.Usage(fmt.Errorf("%s: %w", path, err))
	}
	if r.Schema != schema {
		return nil, app.Usagef("%s has schema %d, but this loadgen reads %d: use the version that wrote it", path, r.Schema, schema)
	}
	return r, r.upgrade()
}
