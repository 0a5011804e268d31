// Package merge gathers what the reports need from a part file besides its
// sums, so that they can be made on another machine.
package merge

import (
	"slotbench/internal/app/analyze/patterns"
	"slotbench/internal/app/analyze/templates"
	"slotbench/internal/app/analyze/top"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/keys/partfile"
	"slotbench/internal/keys/template"
)

// Collection gathers what a part holds besides its sums: the key
// templates, the kinds of keys, and the heaviest keys by each measure.
type Collection struct {
	names      bool
	miners     *templates.Miners
	kinds      *patterns.Counter
	rankers    []*top.Rankers // one for each measure
	incomplete bool           // a part was read that holds neither templates nor ranked keys
}

// New returns an empty collection. If names is false, its part has no
// text of keys or hash tags.
func New(names bool) *Collection {
	return &Collection{
		names:   names,
		miners:  &templates.Miners{Configure: func(m *template.Miner) { m.Spread = true }},
		kinds:   &patterns.Counter{},
		rankers: top.ForPart(),
	}
}

// Visit returns a visitor for one goroutine.
func (c *Collection) Visit() func(*keyset.Key) {
	visitors := []func(*keyset.Key){c.miners.Visit(), c.kinds.Survey()}
	for _, r := range c.rankers {
		visitors = append(visitors, r.Visit())
	}
	return func(k *keyset.Key) {
		for _, visit := range visitors {
			visit(k)
		}
	}
}

// VisitPart adds the collection of a part.
func (c *Collection) VisitPart(f *partfile.File) error {
	c.incomplete = c.incomplete || f.Templates == nil || f.Top == nil
	if c.incomplete || !c.names {
		return nil
	}
	err := c.miners.VisitPart(f)
	if err == nil {
		err = c.kinds.VisitPart(f)
	}
	for _, r := range c.rankers {
		if err == nil {
			err = r.VisitPart(f)
		}
	}
	return err
}

// Part returns the finished part.
func (c *Collection) Part(s *keyset.Summary) (*partfile.File, error) {
	f, err := s.NewPart(c.names)
	if err != nil || !c.names || c.incomplete || s.SlotsOnly {
		return f, err
	}
	if f.Templates, err = c.miners.Joined().Section(); err != nil {
		return nil, err
	}
	if f.Kinds, err = c.kinds.Section(); err != nil {
		return nil, err
	}
	f.Top, err = top.Section(c.rankers)
	return f, err
}
