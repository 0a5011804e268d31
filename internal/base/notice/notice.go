// Package notice is the one type for everything that qualifies a result: a doubt about
// an input, a warning of a run, a limit of a model.
//
// Code decides by a notice's code, severity and metrics, never by its text, so the text
// can be reworded freely. The package that finds a condition declares its Kind. Package
// human renders the notices of every report.
//
// # Adding a notice
//
// Call [Define] with a new code, then Record.Notify or [List.Addf]. A released code stays.
//
// A gate reads no sentence, so a run's warning must name the metrics that it puts in doubt; internal/lint
// checks that. No gate on them can then decide, unless results/assess/warnings.go knows a narrower range.
// What follows from a record's numbers, such as a failed job, is a rule in that package instead. If all
// metrics hold, the notice is a note. Define it with [DefineProminent] if the user must not miss it.
//
// Experiments learn what their runs noticed in results/compare/runs.go.
// List a warning of lost data in losses.go.
package notice

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
)

// Code identifies a kind of notice, in snake case. Users' scripts match it, so it never changes.
type Code string

// Severity says what a notice means for the results that it affects.
type Severity string

// The severities.
const (
	Error   Severity = "error"   // they are wrong or missing
	Warning Severity = "warning" // they may be wrong
	Note    Severity = "note"    // they hold; the notice helps to read them
)

var gravestFirst = []Severity{Error, Warning, Note}

// Notice is a fact that qualifies a result.
type Notice struct {
	Code     Code     `json:"code"`
	Severity Severity `json:"severity"`
	// Metrics names the affected metrics as gates do. If it is empty, the notice is
	// about the result as a whole.
	Metrics []string `json:"metrics,omitempty"`
	// Subject tells notices of one code apart, such as those of two nodes or files.
	Subject string `json:"subject,omitempty"`
	Text    string `json:"text"`
	// Prominent is true for a note that reports show next to their warnings.
	Prominent bool `json:"prominent,omitempty"`
}

// Kind is what all notices of one code have in common.
type Kind struct {
	Code      Code
	Severity  Severity
	Metrics   []string
	Prominent bool // as in Notice
}

// Define returns a kind of notice.
func Define(code Code, severity Severity, metrics ...string) Kind {
	return Kind{Code: code, Severity: severity, Metrics: metrics}
}

// DefineProminent returns a kind of note that even the shortest report shows. Such a note casts no doubt
// on any metric, but says what the user may not expect: that keys remain, or that a server has forked.
func DefineProminent(code Code) Kind {
	return Kind{Code: code, Severity: Note, Prominent: true}
}

// New returns a notice of the kind.
func (k Kind) New(text string) Notice {
	return Notice{Code: k.Code, Severity: k.Severity, Metrics: k.Metrics, Text: text, Prominent: k.Prominent}
}

// Newf is like New, but formats the text.
func (k Kind) Newf(format string, args ...any) Notice { return k.New(fmt.Sprintf(format, args...)) }

// About returns the notice with a subject.
func (n Notice) About(subject string) Notice {
	n.Subject = subject
	return n
}

// Same reports whether two notices state the same condition, whatever their texts.
func (n Notice) Same(other Notice) bool { return n.Code == other.Code && n.Subject == other.Subject }

// Serious reports whether a result may be wrong.
func (n Notice) Serious() bool { return n.Severity != Note }

// IsProminent reports whether even the shortest report shows the notice.
func (n Notice) IsProminent() bool { return n.Serious() || n.Prominent }

// rank orders notices, from errors to plain notes.
func (n Notice) rank() int {
	if !n.IsProminent() {
		return len(gravestFirst)
	}
	return slices.Index(gravestFirst, n.Severity)
}

// Affects reports whether the notice applies to a metric.
func (n Notice) Affects(metric string) bool {
	return len(n.Metrics) == 0 || slices.Contains(n.Metrics, metric)
}

// List holds the notices of a result.
type List []Notice

// Add appends notices.
func (l *List) Add(notices ...Notice) { *l = append(*l, notices...) }

// Addf appends a notice of a kind.
func (l *List) Addf(k Kind, format string, args ...any) { l.Add(k.Newf(format, args...)) }

// Has reports whether the list has a notice of a kind.
func (l List) Has(k Kind) bool { return len(l.Of(k)) > 0 }

// Of returns the notices of the given kinds.
func (l List) Of(kinds ...Kind) List {
	return l.Where(func(n Notice) bool {
		return slices.ContainsFunc(kinds, func(k Kind) bool { return k.Code == n.Code })
	})
}

// Serious returns the errors and warnings.
func (l List) Serious() List { return l.Where(Notice.Serious) }

// Prominent returns the errors, the warnings and the prominent notes.
func (l List) Prominent() List { return l.Where(Notice.IsProminent) }

// Where returns the notices for which keep is true.
func (l List) Where(keep func(Notice) bool) (kept List) {
	for _, n := range l {
		if keep(n) {
			kept = append(kept, n)
		}
	}
	return kept
}

// Texts returns the text of each notice.
func (l List) Texts() (texts []string) {
	for _, n := range l {
		texts = append(texts, n.Text)
	}
	return texts
}

// Codes returns each code once.
func (l List) Codes() (codes []string) {
	for _, n := range l {
		if !slices.Contains(codes, string(n.Code)) {
			codes = append(codes, string(n.Code))
		}
	}
	return codes
}

// MarshalJSON writes a nil list as [], so that scripts can always iterate over it.
func (l List) MarshalJSON() ([]byte, error) { return json.Marshal(append([]Notice{}, l...)) }

// Merge joins lists, the gravest notices first, and drops exact repetitions.
func Merge(lists ...List) (merged List) {
	for _, n := range slices.Concat(lists...) {
		if !slices.ContainsFunc(merged, func(m Notice) bool { return m.Same(n) && m.Text == n.Text }) {
			merged = append(merged, n)
		}
	}
	slices.SortStableFunc(merged, func(a, b Notice) int { return cmp.Compare(a.rank(), b.rank()) })
	return merged
}
