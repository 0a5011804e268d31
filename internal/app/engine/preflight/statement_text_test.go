package preflight

import "testing"

func TestEventsInWords(t *testing.T) {
	for event, want := range map[string]string{
		"at=2s migrate slots=1234-1234":         "moves slot 1234 (with any keys of yours) away and back",
		"at=2s migrate slots=0-199":             "moves slots 0-199 (with any keys of yours) away and back",
		"at=50% migrate slots=100 keep=yes":     "moves 100 slots (with any keys of yours) for good",
		"at=2s migrate slots=all from=1 to=all": "moves all slots of node 1 (with any keys of yours) away and back",
		"at=2s save node=1":                     "runs the event 'at=2s save node=1'",
	} {
		if got := eventAction(event, true); got != want {
			t.Errorf("%s: got %q, want %q", event, got, want)
		}
	}
}
