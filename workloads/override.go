package workloads

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/goccy/go-yaml"
)

// WithPopularity returns a copy of the spec in which all keys have one popularity. The text
// is a kind with the fields of [Popularity], as in "hotspot:data=0.01,requests=0.9", or
// only the exponent of Zipf's law.
func (s *Spec) WithPopularity(text string) (*Spec, error) {
	popularity, err := parsePopularity(text)
	if err != nil {
		return nil, err
	}
	changed := *s
	changed.Popularity = popularity
	changed.Families = slices.Clone(s.Families)
	for i := range changed.Families {
		changed.Families[i].Popularity = Popularity{}
		changed.Families[i].Hot = ""
	}
	if s.Commands != nil {
		changed.Commands = new(*s.Commands)
		changed.Commands.Send = slices.Clone(s.Commands.Send)
		for i := range changed.Commands.Send {
			changed.Commands.Send[i].Popularity = Popularity{}
		}
	}
	return &changed, changed.Validate()
}

var popularityForm = regexp.MustCompile(`^[a-z-]+(:(,? ?[a-z_]+=([\w.+-]+|\[[\w.,+ -]+\]))+)?$`)

func parsePopularity(text string) (p Popularity, err error) {
	if exponent, err := strconv.ParseFloat(strings.TrimPrefix(text, Zipf+":"), 64); err == nil {
		return Popularity{Kind: Zipf, Exponent: &exponent}, nil
	}
	mapping := "{kind: " + strings.NewReplacer(":", ", ", "=", ": ", ",", ", ").Replace(text) + "}"
	if !popularityForm.MatchString(text) || yaml.UnmarshalWithOptions([]byte(mapping), &p, yaml.Strict()) != nil || p.Kind == "" {
		return p, errors.New("want a Zipf exponent such as 0.99, or a kind with its fields, such as uniform or " +
			"hotspot:data=0.01,requests=0.9; `loadgen help workload-keys` lists them")
	}
	return p, nil
}

// WithTTL returns a copy of the spec in which every family with a time to live, and every
// operation that can set one, has this one, which is written as [Mix.TTL]. With "none", none has.
func (s *Spec) WithTTL(ttl string) (*Spec, error) {
	if s.Commands != nil {
		return nil, errors.New("the load consists of command lines: write it into them, as in 'SET {key} {value} EX 60'")
	}
	if ttl == noTTL {
		ttl = ""
	}
	if _, err := parseTTL(ttl); err != nil {
		return nil, err
	}
	applied := false
	set := func(field *string, applies bool) {
		if applies {
			*field = ttl
			applied = true
		}
	}
	changed := *s
	changed.Families = slices.Clone(s.Families)
	for i := range changed.Families {
		set(&changed.Families[i].TTL, changed.Families[i].TTL != "")
	}
	changed.Operations = slices.Clone(s.Operations)
	for i := range changed.Operations {
		op := &changed.Operations[i]
		set(&op.TTL, op.ttl() != "" || (len(op.Steps) == 0 && takesTTL(op.Command)))
		op.Steps = slices.Clone(op.Steps)
		for j := range op.Steps {
			step := op.Steps[j].mix()
			set(&op.Steps[j].TTL, step.ttl() != "" || takesTTL(step.Command))
		}
	}
	if !applied {
		return nil, fmt.Errorf("workload %s has no operation that takes one, such as SET or EXPIRE", s.Name)
	}
	return &changed, changed.Validate()
}

func takesTTL(command string) bool {
	c, err := (&Mix{Command: inCapitals(command)}).call()
	return err == nil && c.takesTTL()
}
