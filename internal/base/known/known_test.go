package known

import (
	"errors"
	"testing"
)

func TestOnlyAKnownValueComesWithoutAnError(t *testing.T) {
	forbidden := errors.New("NOPERM")
	if n, err := Of(0, nil).Get(); n != 0 || err != nil {
		t.Errorf("a known zero gives %d, %v", n, err)
	}
	if n, err := Of(7, forbidden).Get(); n != 0 || err != forbidden {
		t.Errorf("a failed call gives %d, %v; want its error alone", n, err)
	}
	for _, unknown := range []Value[int]{{}, Not[int](nil)} {
		if _, err := unknown.Get(); err == nil {
			t.Errorf("%+v passes for a known zero", unknown)
		}
	}
}

func TestUnknownIsTheSameAsNothing(t *testing.T) {
	var unknown Value[int]
	if Same(unknown, unknown) || Same(unknown, Is(0)) || Same(Is(0), unknown) || Same(Is(0), Is(1)) {
		t.Error("values that are unknown or differ count as the same")
	}
	if !Same(Is(1), Is(1)) {
		t.Error("equal values do not count as the same")
	}
}
