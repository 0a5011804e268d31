package consistency

import (
	"testing"

	"slotbench/results"
)

func TestExamplesMayHideTheirKeys(t *testing.T) {
	for hides, want := range map[bool]string{
		false: `"cart:{foo}": nobody owns its slot`,
		true:  `"cart:*" in slot 12182: nobody owns its slot`,
	} {
		var out results.Integrity
		findings := Findings{HidesKeys: hides}
		findings.Unowned("cart:{foo}", &out)
		if len(out.Examples) != 1 || out.Examples[0] != want {
			t.Errorf("the examples are %q, want %q", out.Examples, want)
		}
	}
}
