package template

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"net/netip"
	"regexp"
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

// delimiters returns those of a key, except colons, of which it may get another.
func delimiters(key string) string {
	return string(slices.DeleteFunc([]byte(key), func(c byte) bool { return isWordByte(c) || c == ':' }))
}

// TestShapeStays checks that CRCs and delimiters stay the same, and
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
		if slot.CRC16(slot.Hashed([]byte(got))) != slot.CRC16(slot.Hashed([]byte(key))) || len(got) > len(key)+7 {
			t.Fatalf("%q became %q, which has a different CRC or is too long", key, got)
		}
		if delimiters(got) != delimiters(key) {
			t.Fatalf("%q became %q, which has different delimiters", key, got)
		}
		if repeated := string(again.Append([]byte("-"), []byte(key))); repeated != "-"+got {
			t.Fatalf("%q became %q, but a second Anonymizer appending to \"-\" returned %q", key, got, repeated)
		}
	}
	if other := NewAnonymizer("other").Append(nil, []byte("session:0af3b6c2-1d2e-4f5a-8b6c-7d8e9f0a1b2c")); from[string(other)] != "" {
		t.Errorf("a different secret gave a replacement that the first secret also gave: %s", other)
	}
}

// TestPatternsStay checks the replacements of keys of every kind, which are too short to keep their CRC16 piece by piece.
func TestPatternsStay(t *testing.T) {
	k := NewAnonymizer("secret")
	for key, pattern := range map[string]string{
		"a":                        `[b-z]:\d{6}`,
		"id:7:x":                   `[a-z]{2}:\d{7}:[a-z]`,
		"user:17:v2":               `[a-z]{4}:\d{8,9}:[g-z]\d`,
		"cart:{u7}:42":             `[a-z]{4}:\{[g-z]\d{7}\}:\d\d`,
		"born:1984-02-29":          `[a-z]{4}:(19|2[01])\d\d-[01]\d-[0-3]\d:\d{6}`,
		"{a}:19840229":             `\{[b-z]:\d{6}\}:(19|2[01])\d\d[01]\d[0-3]\d`,
		"ip:10.0.0.1":              `[a-z]{2}:\d\d\.\d\.\d\.\d:\d{6}`,
		"t:1700000000":             `[a-z]:[12]\d{9}:\d{6}`,
		"0123456789abcdef01234567": `[0-9a-f]{24}`,
	} {
		got := string(k.Append(nil, []byte(key)))
		if !regexp.MustCompile("^" + pattern + "$").MatchString(got) {
			t.Errorf("%q becomes %q, want %s", key, got, pattern)
		}
		pieces := regexp.MustCompile(`[:{}]+`)
		now := pieces.Split(got, -1)
		for i, old := range pieces.Split(key, -1) {
			if old != "" && (now[i] == old || (len(old) > 2 && strings.Contains(got, old))) {
				t.Errorf("%q of %q is still in %q", old, key, got)
			}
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
}

// TestShortKeysStayDifferent tries all short keys over a few characters, and numbers of every length
// that can grow into a date or a time.
func TestShortKeysStayDifferent(t *testing.T) {
	testkit.Long(t)
	all := []string{""}
	for i := 0; len(all[i]) < 5; i++ {
		for _, c := range "az01:{}=_" {
			all = append(all, all[i]+string(c))
		}
	}
	for n := range 100_000 {
		all = append(all, fmt.Sprint("n:", n), fmt.Sprint("n:", 1_000_000+89*n))
	}
	k := NewAnonymizer("secret")
	from := map[string]string{}
	for _, key := range all {
		got := k.Append(nil, []byte(key))
		if other, taken := from[string(got)]; taken {
			t.Fatalf("%q and %q both become %q", key, other, got)
		}
		from[string(got)] = key
		if slot.CRC16(slot.Hashed(got)) != slot.CRC16(slot.Hashed([]byte(key))) || string(got) == key {
			t.Fatalf("%q became %q, which has a different CRC or the same text", key, got)
		}
	}
}

func TestEveryCRCHasTwoTails(t *testing.T) {
	for crc, pair := range tails() {
		for _, tail := range pair {
			if pair[0] == pair[1] || int(slot.CRC16(fmt.Appendf(nil, "%06d", tail))) != crc {
				t.Fatalf("the CRC16 %d has the tails %v", crc, pair)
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
		if slot.CRC16(slot.Hashed(got)) != slot.CRC16(slot.Hashed(key)) || bytes.Equal(got, key) {
			t.Fatalf("%q became %q, which has a different CRC or the same text", key, got)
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

// TestAddressesChange checks that IPv4 addresses become other addresses,
// and that different ones stay different.
func TestAddressesChange(t *testing.T) {
	k, r := NewAnonymizer("secret"), rand.New(rand.NewPCG(4, 2))
	from, same := map[string]string{}, 0
	for i := range 4000 {
		ip := fmt.Sprintf("%d.%d.%d.%d", r.IntN(256), r.IntN(256), r.IntN(256), r.IntN(256))
		if i%2 == 0 {
			ip = fmt.Sprintf("192.168.%d.%d", i/2/256, i/2%256)
		}
		got := string(k.Append(nil, []byte("rate:{"+ip+"}:1")))[len("rate:{"):][:len(ip)]
		if _, err := netip.ParseAddr(got); err != nil {
			t.Fatalf("%s became %s, which is no address", ip, got)
		}
		if other := from[got]; other != "" && other != ip {
			t.Fatalf("%s and %s both become %s", ip, other, got)
		}
		if from[got] = ip; got == ip {
			same++
		}
	}
	if same > 0 {
		t.Errorf("%d of 4,000 addresses did not change", same)
	}
	if key := "seen:203.0.113.77:x"; strings.Contains(string(k.Append(nil, []byte(key))), "203.0.113") {
		t.Errorf("the address in %s did not change", key)
	}
}
