package template

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"slotbench/internal/redis/slot"
	"slotbench/internal/testkit"
)

func keys() []string {
	r := rand.New(rand.NewPCG(9, 1))
	hex := func(n int) string {
		var b strings.Builder
		for range n {
			b.WriteByte("0123456789abcdef"[r.IntN(16)])
		}
		return b.String()
	}
	var all []string
	for i := range 3000 {
		all = append(all,
			fmt.Sprintf("customer:%d:profile", 1_000_000+i*37),
			fmt.Sprintf("cart:{shopper%d}:items", 100_000+i%300),
			fmt.Sprintf("session:%s-%s-%s-%s-%s", hex(8), hex(4), hex(4), hex(4), hex(12)),
			"object:"+hex(32), fmt.Sprintf("view:%012d", i), fmt.Sprintf("Ключи:%d", 2_000_000+i))
	}
	return append(all, "", "{}", "{}x", "{a}{b}", "a{", "}{abcdefgh}", "2026-01-31", "x\x00\xff\xfe\xfd\xfc",
		"00000000000000000000000000000000000000000000000001", "Eu_West_ShoppingCartNumber")
}

// TestShapeStays checks that CRCs, lengths and delimiters stay the same, and
// that different keys stay different.
func TestShapeStays(t *testing.T) {
	testkit.Long(t)
	k, again := NewAnonymizer("secret"), NewAnonymizer("secret")
	from := map[string]string{}
	seen := map[string]bool{}
	for _, key := range keys() {
		got := string(k.Append(nil, []byte(key)))
		if !seen[key] && from[got] != "" {
			t.Fatalf("%q and %q both become %q", key, from[got], got)
		}
		seen[key], from[got] = true, key
		if slot.CRC16(slot.Hashed([]byte(got))) != slot.CRC16(slot.Hashed([]byte(key))) || len(got) != len(key) {
			t.Fatalf("%q became %q, which has a different CRC or length", key, got)
		}
		for i := range len(key) {
			if !isWordByte(key[i]) && key[i] != got[i] {
				t.Fatalf("%q became %q, which has different delimiters", key, got)
			}
		}
		if repeated := string(again.Append([]byte("-"), []byte(key))); repeated != "-"+got {
			t.Fatalf("%q became %q, but a second Anonymizer appending to \"-\" returned %q", key, got, repeated)
		}
	}
	if other := NewAnonymizer("other").Append(nil, []byte("session:0af3b6c2-1d2e-4f5a-8b6c-7d8e9f0a1b2c")); from[string(other)] != "" {
		t.Errorf("a different secret gave a replacement that the first secret also gave: %s", other)
	}
}

// TestSameTextAsEarlierReleases checks that a secret gives the same text as in
// earlier releases, since people compare newly shared keysets with old ones.
func TestSameTextAsEarlierReleases(t *testing.T) {
	k := NewAnonymizer("secret")
	for key, want := range map[string]string{
		"customer:1000037:profile":                     "cjdygcdm:8617227:ltzswcg",
		"cart:{shopper100017}:items":                   "ciah:{cqmysmc111056}:tjffc",
		"session:0af3b6c2-1d2e-4f5a-8b6c-7d8e9f0a1b2c": "dqwnhdx:166dd650-60ce-40c9-9146-888c74ed6b28",
		"object:0123456789abcdef0123456789abcdef":      "izradq:a4618eeb36d1094e53244607bcdec9a4",
		"view:000000000042:1700000000":                 "yheh:096639972900:1709488421",
		"Eu_West_ShoppingCartNumber":                   "Eu_Fvad_IdbzzwkmMhadGjzebx",
		"a:{17}:Xk29fjQ81mZpL4aa":                      "m:{17}:ZmXh3Gy8BD4sgPw4",
	} {
		if got := string(k.Append(nil, []byte(key))); got != want {
			t.Errorf("%q becomes %q, want %q", key, got, want)
		}
	}
}

// TestNoOriginalTextRemains searches the anonymized keys for pieces of the
// originals.
func TestNoOriginalTextRemains(t *testing.T) {
	k := NewAnonymizer("secret")
	var text bytes.Buffer
	for _, key := range keys() {
		text.Write(k.Append(nil, []byte(key)))
		text.WriteByte('\n')
	}
	out := text.String()
	for _, word := range []string{"customer", "profile", "cart", "shopper", "items", "session", "object", "view", "Ключи", "West", "Shopping", "Cart"} {
		if strings.Contains(out, word) {
			t.Errorf("%q survived anonymization", word)
		}
	}
	afterPrefix := map[string]bool{}
	for line := range strings.SplitSeq(out, "\n") {
		_, rest, _ := strings.Cut(line, ":")
		afterPrefix[rest] = true
	}
	for _, key := range keys() {
		if prefix, id, _ := strings.Cut(key, ":"); (prefix == "object" || prefix == "session") && afterPrefix[id] {
			t.Fatalf("%q survived anonymization", id)
		}
	}
	if k.Leaks.Left[Names] > 10 || k.Leaks.Left[Identifiers] > 1 || k.Leaks.Left[Dates] != 1 {
		t.Errorf("unexpected number of unchanged pieces: %+v", k.Leaks)
	}
}

// TestPermutation checks that different numbers of the same length get different
// replacements.
func TestPermutation(t *testing.T) {
	k := NewAnonymizer("secret")
	for _, digits := range []int{3, 6} {
		seen := map[string]bool{}
		low := 1
		for range digits - 1 {
			low *= 10
		}
		for n := low; n < 10*low; n += 1 + low/20_000 {
			got := string(k.Append(nil, fmt.Appendf(nil, "{%d}", n)))
			if seen[got] {
				t.Fatalf("%d becomes %s, which is already the replacement of another number", n, got)
			}
			seen[got] = true
		}
	}
}

// TestSmallTables compares small tables with large ones.
func TestSmallTables(t *testing.T) {
	for _, pattern := range []string{"dd", "Dddd", "lud", "lul", "hH", "nd", "bb", "dum"} {
		large, small := newTable(pattern), newSmallTable(pattern)
		if large.most != small.most {
			t.Errorf("%s: the small table has most = %d, want %d", pattern, small.most, large.most)
		}
		for crc := range 1 << 16 {
			if got, want := small.withCRC(uint16(crc)), large.withCRC(uint16(crc)); !slices.Equal(got, want) {
				t.Fatalf("%s, CRC %d: %v, want %v", pattern, crc, got, want)
			}
		}
	}
}

func FuzzAppend(f *testing.F) {
	f.Add([]byte("user:{17}:a-b"), "s")
	f.Add([]byte("0123456789abcdef0123456789ABCDEF_2026-02-03\xff\xff"), "")
	k := NewAnonymizer("fuzz")
	f.Fuzz(func(t *testing.T, key []byte, _ string) {
		got := k.Append(nil, key)
		if slot.CRC16(slot.Hashed(got)) != slot.CRC16(slot.Hashed(key)) || len(got) != len(key) {
			t.Fatalf("%q became %q, which has a different CRC or length", key, got)
		}
	})
}

func BenchmarkAppend(b *testing.B) {
	k := NewAnonymizer("secret")
	all := keys()
	var into []byte
	for i := 0; b.Loop(); i++ {
		into = k.Append(into[:0], []byte(all[i%len(all)]))
	}
}

// TestAddressesChange checks that IPv4 addresses become other addresses with the
// same CRC16, and that different ones stay different.
func TestAddressesChange(t *testing.T) {
	k, r := NewAnonymizer("secret"), rand.New(rand.NewPCG(4, 2))
	from, same := map[string]string{}, 0
	for i := range 4000 {
		ip := fmt.Sprintf("%d.%d.%d.%d", r.IntN(256), r.IntN(256), r.IntN(256), r.IntN(256))
		if i%2 == 0 {
			ip = fmt.Sprintf("192.168.%d.%d", i/2/256, i/2%256)
		}
		got := string(k.Append(nil, []byte("rate:{"+ip+"}:1")))[len("rate:{"):][:len(ip)]
		if _, err := netip.ParseAddr(got); err != nil || slot.CRC16([]byte(got)) != slot.CRC16([]byte(ip)) {
			t.Fatalf("%s became %s, which is no address or has another CRC16", ip, got)
		}
		if other := from[got]; other != "" && other != ip {
			t.Fatalf("%s and %s both become %s", ip, other, got)
		}
		if from[got] = ip; got == ip {
			same++
		}
	}
	if same > 4 {
		t.Errorf("%d of 4,000 addresses did not change", same)
	}
	if key := "seen:203.0.113.77:x"; strings.Contains(string(k.Append(nil, []byte(key))), "203.0.113") {
		t.Errorf("the address in %s did not change", key)
	}
}
