package main

import (
	"cmp"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"slotbench/internal/testkit"
	"slotbench/results/assess"
)

// A truth is a row of the table: systems with known properties, and what a user must read about them.
type truth struct {
	name     string
	systems  systems
	readings []reading
}

// A reading is a command line, and what it must report.
type reading struct {
	line  string
	loads loads // the line runs with each of them
	// want lists cells of csv-summary, or of the line's own --format, as COLUMN=CELL for all rows or COLUMN=CELL|CELL for each.
	// A cell is a text with + for a space, a number that holds within tolerance, or a range LOW..HIGH.
	want string
	// gates lists "LOW < METRIC < HIGH", with commas. At each limit, the gate that is true
	// must pass, and its opposite must fail.
	gates     string
	exit      int    // if no gate fails
	says      string // on stderr, or among the reasons of a run's verdict
	concludes string // in the report of the line's folder
}

// loads holds the flags of each load.
type loads []string

const tolerance = 0.03

func TestPlantedTruths(t *testing.T) {
	onOneCPU(t)
	for _, truth := range truths {
		for _, r := range truth.readings {
			if r.loads == nil {
				r.loads = loads{""}
			}
			command, flags, _ := strings.Cut(r.line, " ")
			for i, load := range r.loads {
				t.Run(truth.name+"/"+r.command(), func(t *testing.T) {
					if r.command() == "sweep" || r.command() == "versus" { // each is several runs
						testkit.Long(t)
					}
					line := command + " --quiet --format csv-summary " + flags + " " + load
					r.check(t, truth.systems, line)
					if i == 0 && r.command() == "run" { // a comparison costs too much
						r.checkPassing(t, truth.systems, line)
					}
				})
			}
		}
	}
}

// command returns the command whose report the line prints.
func (r reading) command() string {
	if strings.Contains(r.line, " --vs") || strings.HasPrefix(r.line, bothLine) || (strings.HasPrefix(r.line, runLine) && len(namedSystems.FindAllString(r.line, 2)) > 1) {
		return "versus"
	}
	return strings.Fields(r.line)[0]
}

var namedSystems = regexp.MustCompile(sysA + "|" + sysB)

// check runs a line with the gates of both sides.
func (r reading) check(t *testing.T, on systems, line string) {
	passing, failing := r.gateTexts()
	exit := r.exit
	if failing != nil {
		exit = cmp.Or(r.exit, exitGate)
	}
	s := simulate(t, on.open, line, gateFlags(slices.Concat(passing, failing))...).exits(exit)
	s.checkCells(r.want)
	if r.want != "" && !strings.Contains(r.line, "--format") {
		s.checkColumns(r.command())
	}
	s.checkGates(passing, "held")
	s.checkGates(failing, "broken")
	if !strings.Contains(s.stderr.String(), r.says) && !strings.Contains(strings.Join(s.record().Verdict.Reasons, "\n"), r.says) {
		t.Errorf("it does not say %q", r.says)
	}
	if r.concludes != "" {
		var text strings.Builder
		newProgram(&text, &text).execute(t.Context(), []string{"report", s.out})
		if !strings.Contains(strings.Join(strings.Fields(text.String()), " "), r.concludes) {
			t.Errorf("it does not conclude %q:\n%s", r.concludes, &text)
		}
	}
}

// checkPassing runs a line with only the gates that pass.
func (r reading) checkPassing(t *testing.T, on systems, line string) {
	if passing, _ := r.gateTexts(); passing != nil {
		simulate(t, on.open, line, gateFlags(passing)...).exits(r.exit).checkCells("gate_outcome=held")
	}
}

func (r reading) gateTexts() (passing, failing []string) {
	if r.gates == "" {
		return nil, nil
	}
	for bounds := range strings.SplitSeq(r.gates, ", ") {
		words := strings.Split(bounds, " < ")
		low, metric, high := words[0], words[1], words[2]
		passing = append(passing, metric+" > "+low, metric+" < "+high)
		failing = append(failing, metric+" <= "+low, metric+" >= "+high)
	}
	return passing, failing
}

func gateFlags(gates []string) (flags []string) {
	for _, text := range gates {
		flags = append(flags, "--gate", text)
	}
	return flags
}

func (s *simulation) checkGates(gates []string, outcome string) {
	s.t.Helper()
	for _, text := range gates {
		judged := regexp.MustCompile(`(^|; )` + regexp.QuoteMeta(text) + `( on [^;]+)?: ` + outcome)
		if !slices.ContainsFunc(s.columns()["gates"], judged.MatchString) {
			s.t.Errorf("the gate %q is not %s", text, outcome)
		}
	}
}

// checkCells takes what reading.want holds.
func (s *simulation) checkCells(want string) {
	s.t.Helper()
	for field := range strings.FieldsSeq(want) {
		name, text, _ := strings.Cut(field, "=")
		got, cells := s.columns()[name], strings.Split(text, "|")
		if len(cells) == 1 {
			cells = slices.Repeat(cells, max(1, len(got)))
		}
		matches := cellMatches
		if name == "bounds" {
			matches = func(got, want string) bool { return slices.Equal(mainBounds(got), mainBounds(want)) }
		}
		if !slices.EqualFunc(got, cells, matches) {
			s.t.Errorf("%s is %q, want %s", name, got, text)
		}
	}
}

// checkColumns demands that each interval holds its value, and that the table has a truth
// for every other column of a command's summary.
func (s *simulation) checkColumns(command string) {
	s.t.Helper()
	wanted := " time= gates= kind= name= footnotes= load= cpus= clients= measured_at= migration= "
	wanted += " redirects= evicted_keys= runs= " // the tests of the main table check these
	for _, truth := range truths {
		for _, r := range truth.readings {
			if r.command() == command {
				wanted += " " + r.want
			}
		}
	}
	columns := s.columns()
	for name, cells := range columns {
		if isMinorColumn(name) || strings.Join(cells, "") == "" {
			continue
		}
		if metric, unit, isLow := strings.Cut(name, "_low_"); isLow {
			for i, low := range cells {
				value, high := columns[metric+"_"+unit][i], columns[metric+"_high_"+unit][i]
				if number(low) > number(value) || number(value) > number(high) {
					s.t.Errorf("%s is %s, but its interval is %s to %s", metric, value, low, high)
				}
			}
		} else if !strings.Contains(name, "_high_") && !strings.Contains(wanted, " "+name+"=") {
			s.t.Errorf("no reading of %s checks the column %s", command, name)
		}
	}
}

// number returns NaN for a cell that is no number.
func number(text string) float64 {
	n, err := strconv.ParseFloat(text, 64)
	if err != nil {
		return math.NaN()
	}
	return n
}

func cellMatches(got, want string) bool {
	if low, high, isRange := strings.Cut(want, ".."); isRange {
		return number(low) <= number(got) && number(got) <= number(high)
	}
	return got == strings.ReplaceAll(want, "+", " ") || math.Abs(number(got)/number(want)-1) <= tolerance
}

// isMinorColumn reports whether a column is that of a metric which neither the main table nor the figures of the JSON have.
func isMinorColumn(name string) bool {
	return slices.ContainsFunc(assess.Metrics, func(m *assess.Metric) bool {
		return m.Column() == name && m.Place == assess.NoRow && m.Name != "mean"
	})
}

// mainBounds returns the entries of a cell of "bounds" in alphabetical order, without those of minor columns.
func mainBounds(cell string) []string {
	all := strings.Fields(strings.ReplaceAll(cell, "+", " "))
	slices.Sort(all)
	return slices.DeleteFunc(all, func(bound string) bool {
		column, _, _ := strings.Cut(bound, ":")
		return isMinorColumn(column)
	})
}
