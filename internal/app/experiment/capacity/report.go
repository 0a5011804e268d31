package capacity

import (
	"errors"
	"path/filepath"
	"slices"

	"slotbench/internal/app"
	"slotbench/internal/app/experiment"
	"slotbench/internal/app/run/rundir"
	"slotbench/internal/base/lists"
	"slotbench/internal/base/notice"
	"slotbench/internal/text/human"
	"slotbench/internal/text/output"
	"slotbench/results"
	"slotbench/results/maxmemory"
	"slotbench/results/tables"
)

// severalFile takes the place of results.CapacityFile if several systems are searched.
const severalFile = "capacities.json"

// Record is what is kept of one system.
type Record struct {
	*results.Capacity
	System string                  `json:"system,omitempty"` // its name, if known
	Curve  []results.CapacityTrial `json:"curve,omitempty"`  // the trials for the curve, in their order
	// ReachableKeys is the number of keys that the load can name, or 0 if it is unknown.
	ReachableKeys int64 `json:"reachable_keys,omitempty"`
	// Notices qualifies the capacity.
	Notices notice.List `json:"notices"`
}

// several is the content of severalFile.
type several struct {
	Schema  int         `json:"schema"`
	Systems []Record    `json:"systems"`
	Notices notice.List `json:"notices"`
}

// Report holds the capacity of each system, and all trials. It implements
// experiment.Content.
type Report struct {
	Systems []Record
	several bool // several systems were asked for
	dir     string
}

// Partial returns why the last search did not come to its end, or "".
func (r *Report) Partial() string { return r.Systems[len(r.Systems)-1].Partial }

// Notices returns the notices of all systems.
func (r *Report) Notices() notice.List {
	return r.noticesUnder(lists.Map(r.Systems, func(s Record) string { return s.name() }))
}

// noticesUnder returns the notices of all systems, which have some names in them.
func (r *Report) noticesUnder(names []string) notice.List {
	limits := lists.Map(r.Systems, func(s Record) maxmemory.Limit {
		return maxmemory.Of(&s.Config, &s.Target, s.Primaries)
	})
	var ofEach []notice.List
	for i, s := range r.Systems {
		own := s.ownNotices()
		if r.several {
			own = tables.Of(names[i], own)
		}
		ofEach = append(ofEach, tables.Renewed(own, s.Notices))
	}
	return notice.Merge(append(ofEach, maxmemory.Unequal(limits))...)
}

// Tables names the tables of the report besides its summary.
var Tables = []string{tables.SheetName, "points"}

// Output implements experiment.Report.
func (r *Report) Output() output.Report {
	out := experiment.Output(r, r.dir, Tables...)
	out.Document = func(view output.View) *human.Document { return experiment.Finish(r.document(view), view, r.dir) }
	return out
}

// JSON implements experiment.Content.
func (r *Report) JSON() any {
	systems := slices.Clone(r.Systems)
	for i := range systems {
		systems[i].Notices = systems[i].allNotices()
	}
	if r.several {
		return several{results.CapacitySchema, systems, r.Notices()}
	}
	return systems[0]
}

// keep writes the record, after it has moved an older one aside.
func (r *Report) keep(note func(string)) error {
	file := results.CapacityFile
	if r.several {
		file = severalFile
	}
	return errors.Join(
		rundir.MoveAside(r.dir, results.CapacityFile, note),
		rundir.MoveAside(r.dir, severalFile, note),
		rundir.WriteJSON(filepath.Join(r.dir, file), r.JSON()))
}

// Reader reads a Report from its folder.
var Reader = experiment.Reader{
	Holds: func(dir string) bool {
		return rundir.IsFile(filepath.Join(dir, results.CapacityFile)) || rundir.IsFile(filepath.Join(dir, severalFile))
	},
	Read: read,
}

func read(dir string) (experiment.Report, error) {
	path := filepath.Join(dir, severalFile)
	found := &Report{dir: dir, several: rundir.IsFile(path)}
	var all several
	var into any = &all
	if !found.several {
		path = filepath.Join(dir, results.CapacityFile)
		all.Systems = make([]Record, 1)
		into = &all.Systems[0]
	}
	if err := rundir.ReadJSON(path, into); err != nil {
		return nil, err
	}
	found.Systems = all.Systems
	if len(all.Systems) == 0 || slices.ContainsFunc(all.Systems, func(s Record) bool { return s.Capacity == nil }) {
		return nil, app.Usagef("%s holds no result of a search", path)
	}
	for _, s := range all.Systems {
		if s.Schema < 1 || s.Schema > results.CapacitySchema {
			return nil, app.Usagef("%s: schema %d: this program reads 1 to %d", path, s.Schema, results.CapacitySchema)
		}
	}
	return found, found.upgrade(path)
}
