package gate

import (
	"errors"
	"fmt"
	"math"
	"regexp"
	"strings"

	"slotbench/internal/base/typed"
)

// maxBytes is the maximum length of a gate's text.
const maxBytes = 200

var (
	gateForm  = regexp.MustCompile(`^\s*([A-Za-z0-9._-]+?)\s*(<=|>=|<|>)\s*(\S.*?)\s*$`)
	limitForm = regexp.MustCompile(`^([+-]?)([\d.][\d.,_]*(?:[eE][+-]?\d+)?)\s*([^\d\s.,].*)?$`)
)

// Split divides "METRIC < LIMIT" into its parts, whatever they mean.
func Split(text string) (metric, operator, limit string, ok bool) {
	parts := gateForm.FindStringSubmatch(text)
	if parts == nil {
		return "", "", "", false
	}
	return parts[1], parts[2], parts[3], true
}

// Parse parses "METRIC < LIMIT". The operators < and > exclude the limit, and <= and >=
// include it. The one exception is "< 0" for a metric that cannot be negative, as in
// "errors < 0%", which means none. An error begins with the quoted text.
func (t Table) Parse(text string) (Gate, error) {
	text = strings.TrimSpace(text)
	if len(text) > maxBytes {
		return Gate{}, fmt.Errorf("%.40q…: longer than %d bytes", text, maxBytes)
	}
	g, err := t.parse(text)
	if err != nil {
		return Gate{}, fmt.Errorf("%q: %w", text, err)
	}
	return g, nil
}

func (t Table) parse(text string) (Gate, error) {
	name, operator, limit, ok := Split(text)
	if !ok {
		return Gate{}, fmt.Errorf("want METRIC < LIMIT or METRIC > LIMIT, such as '%s'", t[0].example())
	}
	i, err := t.Index(name)
	if err != nil {
		return Gate{}, err
	}
	m := t[i]
	g := Gate{Text: text, Metric: m.Name, Less: operator[0] == '<', Strict: len(operator) == 1}
	if err := g.setLimit(m, limit); err != nil {
		return Gate{}, err
	}
	if m.OneSided && g.Less == m.Higher {
		return Gate{}, fmt.Errorf("a gate says what must hold: write '%s'", m.limitedTo(limit))
	}
	return g, nil
}

// limitedTo returns the gate that demands a value better than the limit.
func (m Metric) limitedTo(limit string) string {
	if m.Higher {
		return m.Name + " > " + limit
	}
	return m.Name + " < " + limit
}

func (m Metric) example() string { return m.limitedTo(strings.Fields(units[m.Unit].example)[0]) }

func (g *Gate) setLimit(m Metric, limit string) error {
	parts := limitForm.FindStringSubmatch(limit)
	if parts == nil {
		return fmt.Errorf("%q is not a limit: want one such as %s", limit, units[m.Unit].example)
	}
	sign, digits, suffix := parts[1], parts[2], parts[3]
	n, ok := typed.Decimal(digits)
	if !ok || math.IsInf(n, 0) {
		return fmt.Errorf("%q is not a number", digits)
	}
	if sign == "-" {
		n = -n
	}
	isShare := sign == "" && (m.Unit == Share || m.CountOrShare)
	switch {
	case suffix != "%" || isShare:
		return g.setValue(m, n, suffix)
	case !m.Comparable && !m.IsChange:
		return fmt.Errorf("%s takes an absolute limit, such as %s", m.Name, units[m.Unit].example)
	case sign == "" && !m.IsChange:
		return fmt.Errorf("a change needs a sign: +%s%% or -%s%%", digits, digits)
	case n <= -100:
		return fmt.Errorf("a metric cannot fall by %s%%", digits)
	}
	g.Relative = true
	g.Limit = n / 100
	return nil
}

// setValue sets an absolute limit.
func (g *Gate) setValue(m Metric, n float64, suffix string) error {
	g.Unit = m.unitOf(n, suffix)
	if m.IsChange && m.Unit == Bytes && suffix == "" {
		suffix = "B"
	}
	var known bool
	g.Limit, known = convert(n, suffix, g.Unit)
	switch example := units[m.Unit].example; {
	case !known && suffix == "":
		return fmt.Errorf("the limit of %s needs a unit, such as %s", m.Name, example)
	case !known:
		return fmt.Errorf("%q is not a unit of %s: want a limit such as %s", suffix, m.Name, example)
	case math.IsInf(g.Limit, 0):
		return errors.New("the limit is too large")
	case m.IsChange:
	case n < 0:
		return fmt.Errorf("%s cannot be negative", m.Name)
	case g.Unit == Share && g.Limit > 1 && suffix == "":
		return fmt.Errorf("%s is a share: write a percentage, such as %g%%", m.Name, min(n, 100))
	case g.Unit == Share && !g.Less && !g.Keeps(1):
		return fmt.Errorf("no share is above 100%%: write '%s >= 100%%' to demand all", m.Name)
	case g.Less && g.Limit == 0:
		g.Strict = false
	}
	return nil
}

// unitOf returns the unit of an absolute limit.
func (m Metric) unitOf(n float64, suffix string) Unit {
	switch bare := suffix == ""; {
	case !m.CountOrShare, bare && n == 0:
		return m.Unit
	case suffix == "%", bare && n < 1:
		return Share
	}
	return Count
}
