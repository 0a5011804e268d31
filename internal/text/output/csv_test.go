package output

import (
	"strings"
	"testing"
)

func TestWriteCSVEscapesEveryFormula(t *testing.T) {
	var got strings.Builder
	err := WriteCSV(&got, [][]string{{"=head"}, {"@a.rdb", "+1", "-1+2", "'a", "-1.5", "+Inf", "", "a=b"}})
	if want := "'=head\n'@a.rdb,'+1,'-1+2,''a,-1.5,+Inf,,a=b\n"; err != nil || got.String() != want {
		t.Errorf("got %q (%v), want %q", &got, err, want)
	}
}
