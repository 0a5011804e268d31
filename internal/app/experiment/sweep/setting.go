package sweep

import (
	"cmp"
	"encoding/csv"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"slotbench/internal/base/lists"
	"slotbench/internal/base/size"
	"slotbench/workloads"
)

// serverPrefix begins the name of a setting of the servers.
const serverPrefix = "server."

// emptyValue is how a server's option is given the empty text, as in save "".
const emptyValue = `""`

// Setting is a flag of a run or a setting of the servers, with the values that it takes.
type Setting struct {
	Name   string   `json:"name"`
	Values []string `json:"values"` // ascending, if all are numbers
}

// ParseSetting parses NAME=VALUE,VALUE,… as --vary takes it. A value that contains
// a comma or a double quote is quoted as in CSV.
func ParseSetting(text string) (Setting, error) {
	name, list, found := strings.Cut(text, "=")
	s := Setting{Name: strings.TrimLeft(strings.TrimSpace(name), "-")}
	if !found || s.Name == "" || s.Name == serverPrefix || strings.ContainsAny(s.Name, " \t\"'") {
		return s, errors.New("want NAME=VALUE,VALUE,…, such as pipeline=1,4,16 or server.io-threads=1,2,4")
	}
	reader := csv.NewReader(strings.NewReader(list))
	reader.TrimLeadingSpace = true
	lines, err := reader.ReadAll()
	if err != nil || len(lines) > 1 {
		return s, errors.New(`want values separated by commas; put one that contains a comma or a double quote in double quotes, ` +
			`and double those within it, as in 0,"0,2","EVAL ""return 1"" 0"`)
	}
	s.Values = lists.Map(slices.Concat(lines...), strings.TrimSpace)
	if _, ofServer := s.ServerOption(); ofServer && strings.Contains(list, emptyValue) {
		s.Values = lists.Map(s.Values, func(value string) string { return cmp.Or(value, emptyValue) })
	}
	if s.Name == "popularity" {
		s.Values = joinParameters(s.Values)
	}
	switch {
	case len(s.Values) < 2:
		return s, errors.New("want two values or more, separated by commas")
	case len(s.Values) > MaxPoints:
		return s, fmt.Errorf("%d values are more than the limit of %d", len(s.Values), MaxPoints)
	case slices.Contains(s.Values, ""):
		return s, errors.New("a value is empty")
	}
	numeric := s.numbers() != nil
	if numeric {
		s.Values = slices.SortedStableFunc(slices.Values(s.Values), func(a, b string) int { return cmp.Compare(s.number(a), s.number(b)) })
	}
	for i, value := range s.Values {
		if slices.Contains(s.Values[:i], value) || numeric && i > 0 && s.number(value) == s.number(s.Values[i-1]) {
			return s, fmt.Errorf("the value %s is there twice", value)
		}
	}
	return s, nil
}

// joinParameters puts the parameters of key distributions together again, which the commas in
// hotspot:data=0.01,requests=0.9 have divided. No distribution has = without a colon.
func joinParameters(parts []string) (values []string) {
	for _, part := range parts {
		isParameter := strings.Contains(part, "=") && !strings.Contains(part, ":")
		if last := len(values) - 1; isParameter && last >= 0 && strings.Contains(values[last], ":") {
			values[last] += "," + part
		} else {
			values = append(values, part)
		}
	}
	return values
}

// ServerOption returns the name of the setting as the servers know it, and false
// if it is a flag of the run.
func (s Setting) ServerOption() (string, bool) { return strings.CutPrefix(s.Name, serverPrefix) }

// Flag returns the flag of a run that gives the setting a value.
func (s Setting) Flag(value string) string {
	if option, ok := s.ServerOption(); ok {
		return "--server-arg=" + option + " " + value
	}
	// A record holds this size as text, by which runs are compared and resumed. So 10k must not differ from 10000.
	if n, err := workloads.ParseNumber(value); err == nil && s.Name == "value-size" {
		value = strconv.FormatFloat(n, 'f', -1, 64)
	}
	return "--" + s.Name + "=" + value
}

// number returns what a value stands for as a duration, a count or a size, or NaN.
// The setting's values are read as durations only if all of them can be, so that 1m
// is a minute beside 30s, and a million beside 100k. Likewise, 100it is a number only beside other iterations.
func (s Setting) number(value string) float64 {
	if !slices.ContainsFunc(s.Values, isNoDuration) {
		d, _ := time.ParseDuration(value)
		return d.Seconds()
	}
	if !slices.ContainsFunc(s.Values, countsNoIterations) {
		value, _ = workloads.CutIterations(value)
	}
	if n, err := workloads.ParseNumber(value); err == nil && !math.IsInf(n, 0) {
		return n
	}
	if n, err := size.Parse(value); err == nil && !math.IsInf(n, 0) {
		return n
	}
	return math.NaN()
}

func countsNoIterations(value string) bool {
	_, found := workloads.CutIterations(value)
	return !found
}

func isNoDuration(value string) bool {
	_, err := time.ParseDuration(value)
	return err != nil
}

// numbers returns the values as numbers, or nil if they are names and have no order.
func (s Setting) numbers() []float64 {
	all := lists.Map(s.Values, s.number)
	if slices.ContainsFunc(all, math.IsNaN) {
		return nil
	}
	return all
}

// countsWorkers reports whether throughput would ideally grow in proportion to
// the setting, as with threads and nodes.
func (s Setting) countsWorkers() bool {
	all := s.numbers()
	return all != nil && all[0] > 0 && (s.Name == "nodes" || strings.HasSuffix(s.Name, "threads"))
}

// at names some values of the setting: "pipeline 16".
func (s Setting) at(values string) string { return s.Name + " " + values }

const (
	// longestLabel is the length beyond which a value, such as a script, would leave a table no room for figures.
	longestLabel = 32
	// cutLabel is the length to which such a value is cut.
	cutLabel = 24
)

// label returns a value as tables show it. A long one is cut off, and gets its number among the values.
func (s Setting) label(value string) string {
	if utf8.RuneCountInString(value) <= longestLabel {
		return value
	}
	return fmt.Sprintf("[%d] %.*s…", slices.Index(s.Values, value)+1, cutLabel-len("[1] ")-1, value)
}

// longLabels returns a line with the whole of each value that label cuts off.
func (s Setting) longLabels() (lines []string) {
	for i, value := range s.Values {
		if s.label(value) != value {
			lines = append(lines, fmt.Sprintf("[%d] %s", i+1, s.at(value)))
		}
	}
	return lines
}
