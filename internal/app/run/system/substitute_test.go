package system

import (
	"context"
	"testing"

	"slotbench/targets"
)

// started is a local system that says which product it is.
type started struct {
	targets.Cluster
	product string
}

func (s started) Describe(context.Context) (targets.Description, error) {
	return targets.Description{Product: s.product, Version: "9.1.0"}, nil
}

func TestAnotherProductInPathIsNamed(t *testing.T) {
	for _, c := range []struct{ target, binary, product, want string }{
		{"local:redis", "", "valkey", "local:redis started valkey 9.1.0, which is installed as redis-server"},
		{"local:redis", "", "redis", ""},
		{"local:valkey", "", "valkey", ""},
		{"local:redis", "/opt/valkey-server", "valkey", ""},
		{"reference", "", "slotbench", ""},
		{"redis://host", "", "valkey", ""},
	} {
		got := ""
		for _, n := range (&Options{Target: c.target, Binary: c.binary}).Substitute(t.Context(), started{product: c.product}) {
			got += n.Text
		}
		if got != c.want {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}
