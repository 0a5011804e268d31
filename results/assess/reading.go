package assess

import "slotbench/internal/text/gate"

// Reading returns the figure as a gate judges it.
func (f Figure) Reading() gate.Reading {
	if !f.Known {
		return gate.Missing(f.Why)
	}
	r := gate.Reading{Value: &f.Value}
	for _, c := range f.Caveats {
		switch {
		case c.Low == 0 && c.High == unbounded && c.Kind != AtLeast:
			r.Add(gate.Void(c.Text))
		case c.Kind == AtLeast:
			r.Add(gate.UpTo(c.Text, c.High))
		case c.Kind == AtMost:
			r.Add(gate.DownTo(c.Text, c.Low))
		}
		r.Add(gate.MayBe(c.Text, c.Low, c.High))
	}
	return r
}
