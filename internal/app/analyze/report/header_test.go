package report

import (
	"strings"
	"testing"

	"slotbench/internal/text/human"
	"slotbench/internal/text/output"
)

// extendedReport has gained the column new after its release.
type extendedReport struct {
	Header
	known bool
}

func (r *extendedReport) Document() *human.Document {
	return &human.Document{Sections: []human.Section{Summary(If(r.known, Data("old", 1).WithAdded("new", 2)))}}
}

func (*extendedReport) Sheet() [][]string { return [][]string{{"old", "new"}, {"1", "2"}} }
func (*extendedReport) AddedColumns() int { return 1 }

func TestAnAddedColumnComesLast(t *testing.T) {
	for format, want := range map[string]string{output.CSV: "old,input_doubts,filter,new\n1,,,2\n", output.CSVSummary: ",old,notices,filter,new\n"} {
		for _, known := range []bool{true, false} {
			var got strings.Builder
			if err := Output(&extendedReport{known: known}).Write(&got, format, human.Style{}); err != nil || !strings.Contains(got.String(), want) {
				t.Errorf("%s, known %t: %v, want %q in\n%s", format, known, err, want, &got)
			}
		}
	}
}
