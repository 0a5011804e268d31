package sweep

import (
	"reflect"
	"testing"
)

func TestANewFlagLeavesTheIdentity(t *testing.T) {
	type client struct{ Threads int }
	type before struct {
		Keys int
		Rate *float64
	}
	type after struct {
		Flag   string
		Rate   *float64
		Client client
		Keys   int
	}
	want := givenFields(reflect.ValueOf(before{Keys: 5}))
	for options, same := range map[after]bool{
		{Keys: 5}:                    true,
		{Keys: 5, Flag: "given"}:     false,
		{Keys: 5, Client: client{2}}: false,
		{Keys: 5, Rate: new(0.0)}:    false,
	} {
		if got := givenFields(reflect.ValueOf(options)); reflect.DeepEqual(got, want) != same {
			t.Errorf("%+v gives %v, and the older options %v", options, got, want)
		}
	}
}
