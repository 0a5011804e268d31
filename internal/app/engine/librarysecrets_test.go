package engine

import (
	"fmt"
	"testing"

	"slotbench/results"
)

func TestRecordHasNoPasswordOfALibrary(t *testing.T) {
	options := map[string]any{"Password": "sesame", "PoolSize": 4, "redisOptions": map[string]any{"password": 1234}}
	var rec results.Record
	new(libraryUse).fill(&rec, options)
	const want = "map[Password:SECRET PoolSize:4 redisOptions:map[password:SECRET]]"
	if got := fmt.Sprint(rec.Library.Options); got != want || options["Password"] != "sesame" {
		t.Errorf("the record has %s, and the library %v", got, options)
	}
}
