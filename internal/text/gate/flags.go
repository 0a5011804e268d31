package gate

import (
	"fmt"
	"slices"

	"github.com/spf13/pflag"
)

// The exit codes of gates.
const (
	ExitBroken     = 3 // by default also that of a gate that cannot tell
	ExitCannotTell = 4 // for --cannot-tell-exit, to tell the two apart
)

// Flags holds the flags of every command that has gates.
type Flags struct {
	Texts          []string
	CannotTellExit int

	exitFlag *pflag.Flag
}

// Register adds the flags. The help shows the example of a gate.
func (o *Flags) Register(f *pflag.FlagSet, example string) {
	f.StringArrayVar(&o.Texts, "gate", nil, "`limit` that must hold, such as '"+example+"'; may be repeated; exit code 3 if one fails")
	f.IntVar(&o.CannotTellExit, "cannot-tell-exit", ExitBroken,
		"exit `code` if no gate failed, but one cannot tell (4 in CI, to tell noise from a regression; 0 to let it pass)")
	o.exitFlag = f.Lookup("cannot-tell-exit")
}

// Validate checks the flags, apart from the texts of the gates.
func (o *Flags) Validate() error {
	switch {
	case o.exitFlag != nil && o.exitFlag.Changed && len(o.Texts) == 0:
		return fmt.Errorf("--cannot-tell-exit %d requires a --gate", o.CannotTellExit)
	case !slices.Contains([]int{0, 1, ExitBroken, ExitCannotTell}, o.CannotTellExit):
		return fmt.Errorf("--cannot-tell-exit %d: want 0, 1, %d or %d", o.CannotTellExit, ExitBroken, ExitCannotTell)
	}
	return nil
}

// Parse validates the flags, and returns the gates.
func (o *Flags) Parse(metrics Table) (gates []Gate, err error) {
	for _, text := range o.Texts {
		g, err := metrics.Parse(text)
		if err != nil {
			return nil, fmt.Errorf("--gate %w", err)
		}
		gates = append(gates, g)
	}
	return gates, o.Validate()
}

// Failure is the error of a command whose gates did not pass.
type Failure struct {
	ExitCode int
	Result   Result // the first with the worst outcome
}

// Error implements error.
func (f Failure) Error() string { return Text(f.Result) }

// Check returns a Failure, or nil if the results allow the exit code 0.
func (o *Flags) Check(all []Result) error {
	worst := Worst(all)
	code := map[string]int{Broken: ExitBroken, CannotTell: o.CannotTellExit}[worst]
	for _, r := range all {
		if r.Outcome == worst && code != 0 {
			return Failure{code, r}
		}
	}
	return nil
}
