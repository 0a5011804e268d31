package distributed

import (
	"crypto/sha256"
	"fmt"
	"io"
	"reflect"
	"testing"
)

// describe writes what gob sends of a type.
func describe(w io.Writer, t reflect.Type, seen map[reflect.Type]bool) {
	fmt.Fprint(w, t.Kind(), " ")
	if seen[t] {
		return
	}
	seen[t] = true
	switch t.Kind() {
	case reflect.Pointer, reflect.Slice, reflect.Array, reflect.Map:
		describe(w, t.Elem(), seen)
	case reflect.Struct:
		for field := range t.Fields() {
			if field.IsExported() {
				fmt.Fprint(w, field.Name, " ")
				describe(w, field.Type, seen)
			}
		}
	}
}

func TestOtherMessagesAreAnotherProtocol(t *testing.T) {
	// 2 differs in the state of a recorder, 3 in its questions, 7 in the state of a ledger, 9 in the members of agents.Order,
	// 10 in how a token is proved, and 11 in the state of a witness.
	digests := map[int]string{1: "5db45fa96ad2", 2: "5db45fa96ad2", 3: "5db45fa96ad2", 4: "f6837ae73ae5", 5: "44d2febe9b73", 6: "9ee6b208224f", 7: "9ee6b208224f", 8: "8ffa7b4b1040", 9: "8ffa7b4b1040", 10: "8ffa7b4b1040", 11: "8ffa7b4b1040", 12: "11d5d5ab7a64", 13: "49c3c1d5d5c6"}
	digest := sha256.New()
	for _, message := range []any{order{}, report{}, agentProgress{}, phaseUpdate{}} {
		describe(digest, reflect.TypeOf(message), map[reflect.Type]bool{})
	}
	if got := fmt.Sprintf("%.6x", digest.Sum(nil)); got != digests[Protocol] {
		t.Errorf("the messages have changed: raise Protocol, and add its digest %s to this test", got)
	}
}
