package rdb

import "testing"

func dumpOfTexts(t Type, count int, texts ...string) []byte {
	d := BeginDump(nil, t)
	d.Count(count)
	for _, text := range texts {
		d.Text([]byte(text))
	}
	return d.End()
}

// storedHashSum is the fingerprint of the hash a=1 b=2. Stored logs depend on it.
const storedHashSum uint64 = 0x424e76196f26e38a

func TestFingerprint(t *testing.T) {
	hash := FingerprintOf(dumpOfTexts(TypeHash, 2, "a", "1", "b", "2"))
	if hash.Sum != storedHashSum {
		t.Errorf("the sum is %#x, want %#x", hash.Sum, storedHashSum)
	}
	if other := FingerprintOf(dumpOfTexts(TypeHash, 2, "b", "2", "a", "1")); other != hash {
		t.Error("the order of fields changes the fingerprint")
	}
	seen := map[uint64]bool{0: true, hash.Sum: true}
	for _, payload := range [][]byte{
		dumpOfTexts(TypeHash, 2, "a", "2", "b", "1"), dumpOfTexts(TypeHash, 2, "1", "a", "2", "b"),
		dumpOfTexts(TypeList, 2, "a", "b"), dumpOfTexts(TypeList, 2, "b", "a"), dumpOfTexts(TypeSet, 2, "a", "b"),
		dumpOfTexts(TypeList, 1, ""), dumpOfTexts(TypeList, 2, "", ""), dumpOfTexts(TypeList, 1, "\x00"),
	} {
		sum := FingerprintOf(payload).Sum
		if seen[sum] {
			t.Errorf("%q has the sum of another value", payload)
		}
		seen[sum] = true
	}
}

func TestFingerprintOfExpiringFields(t *testing.T) {
	written := Fingerprint{Sum: 1, Fading: &Fading{Lasting: 2, FirstMillis: 100, LastMillis: 200}}
	for _, test := range []struct {
		later Fingerprint
		now   int64
		want  bool
	}{
		{written, 50, true},
		{Fingerprint{Sum: 3, Fading: written.Fading}, 50, false},
		{Fingerprint{Sum: 3, Fading: &Fading{Lasting: 2, FirstMillis: 200, LastMillis: 200}}, 150, true},
		{Fingerprint{Sum: 3, Fading: &Fading{Lasting: 2, FirstMillis: 200, LastMillis: 900}}, 150, false},
		{Fingerprint{Sum: 2}, 250, true},
		{Fingerprint{Sum: 4}, 250, false},
	} {
		if got := written.Becomes(test.later, test.now, 5); got != test.want {
			t.Errorf("%+v at %d: %v, want the opposite", test.later, test.now, got)
		}
	}
}

// TestFingerprintsShareNothing guards the memory that FingerprintOf uses again.
func TestFingerprintsShareNothing(t *testing.T) {
	expiring := BeginDump(nil, typeHashExpiring0)
	expiring.Count(1)
	expiring.Count(5000)
	expiring.Text([]byte("field"))
	expiring.Text([]byte("value"))
	withExpiry := expiring.End()
	first := FingerprintOf(withExpiry)
	want := *first.Fading

	unfinished := dumpOfTexts(TypeHash, 2, "a", "1", "field without a value")
	if got := FingerprintOf(unfinished); got != (Fingerprint{}) {
		t.Errorf("a damaged value has the fingerprint %+v", got)
	}
	if got := FingerprintOf(dumpOfTexts(TypeHash, 2, "a", "1", "b", "2")); got != (Fingerprint{Sum: storedHashSum}) {
		t.Errorf("after other values, the fingerprint is %+v", got)
	}
	if again := FingerprintOf(withExpiry); again.Fading == first.Fading || *again.Fading != want || *first.Fading != want {
		t.Errorf("got %+v and %+v, want two copies of %+v", first.Fading, again.Fading, want)
	}
}

func BenchmarkFingerprint(b *testing.B) {
	payload := dumpOfTexts(TypeHash, 2, "a", "1", "b", "2")
	b.ReportAllocs()
	for b.Loop() {
		if FingerprintOf(payload).Sum != storedHashSum {
			b.Fatal("wrong fingerprint")
		}
	}
}
