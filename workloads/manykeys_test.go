package workloads

import "testing"

func TestMoreKeysEnlargeTags(t *testing.T) {
	spec, err := Load("mixed")
	if err != nil {
		t.Fatal(err)
	}
	for keys, want := range map[int64]int64{134e6: 4, 140e6: 8, 1e9: 32} {
		got, err := spec.apply(Options{Keys: keys})
		if err != nil {
			t.Fatal(err)
		}
		if perTag := got.Families[3].Tags.KeysPerTag; perTag != want || got.Validate() != nil || spec.Families[3].Tags.KeysPerTag != 4 {
			t.Errorf("%d keys: %d for each tag, want %d; %v", keys, perTag, want, got.Validate())
		}
	}
}
