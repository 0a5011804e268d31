// Package outputtest checks what every report promises, by reading its formats as a
// user's program would. It knows no particular report.
package outputtest

import (
	"encoding/csv"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"slotbench/internal/text/output"
)

// UserText is a name that a spreadsheet would run, and a page or Markdown would format.
// Tests put it into keys, labels and the names of systems.
const UserText = "=1+<u>|*x*"

var (
	columnName = regexp.MustCompile(`^[a-z][a-z0-9]*(_[a-z0-9]+)*$`)
	origin     = regexp.MustCompile(`(\S · |</h1><p class="origin">)\d{4}-\d\d-\d\d \d\d:\d\d UTC · slotbench \S`) // a page may name its subject in the title
	inlineCode = regexp.MustCompile("(?s)```.*?```|`[^`\n]*`|\n {6}[^\n]*")
)

// Check returns the faults of one result, given in each of its formats. The manual is
// the text of the page that must list the columns of the summary.
func Check(outputs map[string]string, manual string) error {
	var faults []error
	for _, format := range output.Standard {
		if strings.TrimSpace(outputs[format]) == "" {
			faults = append(faults, fmt.Errorf("%s: empty", format))
		}
	}
	for format, text := range outputs {
		if err := checkFormat(format, text); err != nil {
			faults = append(faults, fmt.Errorf("%s: %w", format, err))
		}
	}
	if len(faults) > 0 {
		return errors.Join(faults...)
	}
	return checkSummary(outputs[output.CSVSummary], outputs[output.JSON], manual)
}

func checkFormat(format, text string) error {
	switch {
	case strings.HasPrefix(format, output.CSV):
		_, err := readCSV(text)
		return err
	case format == output.Markdown:
		text = inlineCode.ReplaceAllString(text, "")
	case format != output.HTML:
		return nil
	}
	if strings.Contains(text, "<u>") {
		return errors.New("a user's text has become markup")
	}
	if !origin.MatchString(text) {
		return errors.New("does not say what was measured, when, and by which version")
	}
	return nil
}

func readCSV(text string) ([][]string, error) {
	lines, err := csv.NewReader(strings.NewReader(text)).ReadAll()
	if err != nil {
		return nil, err
	}
	if len(lines) < 2 {
		return nil, errors.New("no rows")
	}
	for _, cell := range slices.Concat(lines...) {
		if strings.HasPrefix(cell, "=") {
			return nil, fmt.Errorf("%q is a formula", cell)
		}
	}
	return lines, nil
}

// checkSummary requires that one field of the JSON has all numbers of a column.
func checkSummary(summary, jsonText, manual string) error {
	lines, err := readCSV(summary)
	if err != nil {
		return err
	}
	var root any
	if err := json.Unmarshal([]byte(jsonText), &root); err != nil {
		return fmt.Errorf("json: %w", err)
	}
	fields := numbersByPath{}
	fields.collect("", root)

	var faults []error
	if !hasNotices(root) {
		faults = append(faults, errors.New("json: no list of notices"))
	}
	for i, name := range lines[0] {
		if !columnName.MatchString(name) || !strings.Contains(manual, "`"+name+"`") {
			faults = append(faults, fmt.Errorf("column %q is not in snake case, or not in the manual", name))
		}
		var numbers []float64
		for _, line := range lines[1:] {
			if x, err := strconv.ParseFloat(line[i], 64); err == nil {
				numbers = append(numbers, x)
			}
		}
		if len(numbers) > 0 && !fields.oneHas(numbers) {
			faults = append(faults, fmt.Errorf("column %s has %v, which no field of the JSON has", name, numbers))
		}
	}
	return errors.Join(faults...)
}

// hasNotices reports whether an object, or each in a list, has a list of notices.
func hasNotices(v any) bool {
	if list, ok := v.([]any); ok {
		return !slices.ContainsFunc(list, func(v any) bool { return !hasNotices(v) })
	}
	object, _ := v.(map[string]any)
	_, ok := object["notices"].([]any)
	return ok
}

// numbersByPath holds the numbers of a JSON value. The elements of a list share a path.
type numbersByPath map[string][]float64

func (n numbersByPath) collect(path string, v any) {
	switch v := v.(type) {
	case float64:
		n[path] = append(n[path], v)
	case string: // a name, such as a version, may look like a number
		if x, err := strconv.ParseFloat(v, 64); err == nil {
			n.collect(path, x)
		}
	case []any:
		n.collect(path+".length", float64(len(v)))
		for _, element := range v {
			n.collect(path, element)
		}
	case map[string]any:
		for name, field := range v {
			n.collect(path+"."+name, field)
		}
	}
}

func (n numbersByPath) oneHas(numbers []float64) bool {
	const rounding = 1e-6 // CSV has seven digits
	for _, have := range n {
		missing := func(x float64) bool {
			return !slices.ContainsFunc(have, func(y float64) bool { return math.Abs(x-y) <= rounding*math.Abs(y) })
		}
		if !slices.ContainsFunc(numbers, missing) {
			return true
		}
	}
	return false
}
