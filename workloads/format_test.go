package workloads

import (
	"os"
	"reflect"
	"strings"
	"testing"
)

// TestFormatIsDocumented checks that the example in the manual is valid, and
// that its pages name every field and command.
func TestFormatIsDocumented(t *testing.T) {
	var text string
	for _, page := range []string{"workload-format", "workload-keys", "workload-operations", "workload-commands", "replay-details"} {
		data, err := os.ReadFile("../docs/reference/" + page + ".md")
		if err != nil {
			t.Fatal(err)
		}
		text += string(data)
	}
	_, rest, _ := strings.Cut(text, "```yaml\n")
	example, _, found := strings.Cut(rest, "```")
	if !found {
		t.Fatal("the manual has no example")
	}
	w := mustParse(t, example, Options{Seed: 1})
	checkFrames(t, w, w.Stream(0), 1000)
	for _, field := range fieldNames(reflect.TypeFor[Spec](), nil) {
		if !strings.Contains(text, "`"+field+"`") && !strings.Contains(text, field+":") {
			t.Errorf("the manual lacks field %s", field)
		}
	}
	for command := range commands {
		if !strings.Contains(text, command) {
			t.Errorf("the manual lacks command %s", command)
		}
	}
}
