package human

import (
	"io"
	"testing"

	"github.com/spf13/pflag"
)

func TestClosest(t *testing.T) {
	names := []string{"duration", "rate", "rates", "ratio", "resp"}
	for text, want := range map[string]string{
		"durration": "duration", "durtaion": "duration", "rat": "rate", "ration": "ratio", "": "", "nonsense": "", "arte": "rate",
	} {
		if got := ClosestName(text, names); got != want {
			t.Errorf("%q: %q, want %q", text, got, want)
		}
	}
}

func TestSuggestFlag(t *testing.T) {
	for typed, want := range map[string]string{
		"--durration=5s": "unknown flag --durration: did you mean --duration?",
		"-duration=5s":   "unknown flag -duration: did you mean --duration?",
		"--nonsense":     "unknown flag: --nonsense",
		"-x":             "unknown shorthand flag: 'x' in -x",
		"--slo":          "unknown flag: --slo",
		"--out":          "unknown flag: --out",
		"--coat":         "unknown flag: --coat",
		"--hots":         "unknown flag --hots: did you mean --host?",
		"--slt":          "unknown flag --slt: did you mean --slot?",
		"--secrets":      "unknown flag: --secrets",
	} {
		f := pflag.NewFlagSet("", pflag.ContinueOnError)
		f.SetOutput(io.Discard)
		f.Duration("duration", 0, "")
		for _, name := range []string{"format", "join", "slot", "host"} {
			f.String(name, "", "")
		}
		f.Bool("secret", false, "")
		if err := f.MarkHidden("secret"); err != nil {
			t.Fatal(err)
		}
		if got := SuggestFlag(f, f.Parse([]string{typed})); got == nil || got.Error() != want {
			t.Errorf("%s: %v, want %s", typed, got, want)
		}
	}
}
