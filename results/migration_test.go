package results

import (
	"strings"
	"testing"
)

func TestOnlyAWholeMoveNeedsALongerLoad(t *testing.T) {
	for failure, want := range map[string]bool{"": true, "context canceled": false} {
		why := (&Migration{OutlastedLoad: true, Error: failure}).WhyLonger()
		if why == "" || strings.Contains(why, "--duration") != want {
			t.Errorf("after the error %q, the reason is %q; want advice in it: %t", failure, why, want)
		}
	}
}
