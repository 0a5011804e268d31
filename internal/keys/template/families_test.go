package template

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"slotbench/internal/keys/keyset"
)

func TestFold(t *testing.T) {
	for key, want := range map[string]string{
		"shop:cart:17":      "shop:cart:*",
		"user:17:orders":    "user:*:orders",
		"user17":            "user*",
		"user_17_cart":      "user_*_cart",
		"app.users.42.name": "app.users.*.name",
		"cache/page/index":  "cache/page/index",
		"sess:8f3a21bc-12ab-4dcd-9e01-abcdefabcdef":       "sess:*",
		"sess:8f3a21bc-12ab-4dcd-9e01-abcdefabcdef:flags": "sess:*:flags",
		"day:2026-01-31:visits":                           "day:*:visits",
		"token:a3f8b2c9d1e0":                              "token:*",
		"tok:aB3xK9pQ2mZ7rT5w":                            "tok:*",
		"mail:john.doe@example.com:sent":                  "mail:*:sent",
		"shop:gift-card:17":                               "shop:gift-card:*",
		"shop:red-17:x":                                   "shop:red-*:x",
		"{user:17}:cart":                                  "{user:*}:cart",
		"v1:users":                                        "v*:users",
		"":                                                "",
		":::":                                             ":::",
		"b2b:17":                                          "b2b:*",
		"größe:17":                                        "größe:*",
		"x:\xff\xfe\x01":                                  "x:*",
		"user:*:cart":                                     "user:*:cart",
		"12345":                                           "*",
	} {
		f := &nameFolder{}
		if got := string(f.fold([]byte(key))); got != want {
			t.Errorf("%q: %q, want %q", key, got, want)
		}
		if again := string(f.fold([]byte(want))); again != want {
			t.Errorf("folding the already folded name %q changed it to %q", want, again)
		}
	}
}

func BenchmarkFamilies(b *testing.B) {
	keys := make([]keyset.Key, 1<<14)
	for i := range keys {
		keys[i] = keyset.Key{Text: fmt.Appendf(nil, "key:%d", i*7919), Count: 1, Bytes: 100, HasBytes: true, HasTTL: true}
	}
	k := NewFamilies("")
	for i := 0; b.Loop(); i++ {
		k.Add(&keys[i%len(keys)])
	}
}

// TestFamiliesAreBounded adds names with more than MaxFamilies distinct words.
// The sums must equal those of a simple count.
func TestFamiliesAreBounded(t *testing.T) {
	k := NewFamilies("")
	want := map[string]uint64{}
	for i := range 60_000 {
		word := strings.Map(func(r rune) rune { return r - '0' + 'g' }, fmt.Sprint(i*7919%60_013))
		name, family := "login:"+word+":failures", "login:*:failures"
		switch i % 4 {
		case 0:
			name, family = fmt.Sprintf("cart:%d", i), "cart:*"
		case 1:
			name, family = "user_"+word+"_tokens", "user_*_tokens"
		}
		want[family] += uint64(i)
		k.Add(&keyset.Key{Text: []byte(name), Count: 1, Bytes: uint64(i), HasBytes: true})
	}
	got := k.List()
	for _, f := range got {
		if want[f.Name] != f.Bytes {
			t.Errorf("%s: %d bytes, want %d", f.Name, f.Bytes, want[f.Name])
		}
	}
	if len(got) != len(want) {
		t.Errorf("%d families, want %d", len(got), len(want))
	}
}

// TestOneKindIsOneTemplate checks names in which slugs and UUIDs vary.
func TestOneKindIsOneTemplate(t *testing.T) {
	random := rand.New(rand.NewPCG(27, 0))
	colours, things := strings.Fields("red blue green black white pink"), strings.Fields("shoe hat bag coat sock belt scarf glove tie ring")
	m := New()
	for i := range 3000 {
		uuid := fmt.Sprintf("%08x-%04x-%04x-%04x-%012x", random.Uint32(), random.Uint32()>>16, random.Uint32()>>16, random.Uint32()>>16, random.Uint64()>>16)
		for _, name := range []string{
			fmt.Sprintf("category:%s-%s-%d:products", colours[random.IntN(6)], things[random.IntN(10)], i),
			"order-" + uuid, "job:" + uuid + "_done",
		} {
			m.Add(&keyset.Key{Text: []byte(name), Count: 1})
		}
	}
	var got []string
	for _, found := range m.Templates() {
		got = append(got, found.Text)
	}
	if want := "category:<word>-<word>-<int>:products job:<uuid>_done order-<uuid>"; strings.Join(got, " ") != want {
		t.Errorf("got templates\n%s\nwant %s", strings.Join(got, "\n"), want)
	}
}

// In TestALargeKeyKeepsItsName, one key among many small ones holds most of the
// bytes. Its name must not be replaced with <word>.
func TestALargeKeyKeepsItsName(t *testing.T) {
	m := New()
	for i := range 2000 {
		word := strings.Map(func(r rune) rune { return r - '0' + 'g' }, fmt.Sprint(i))
		m.Add(&keyset.Key{Text: []byte("rank:" + word), Count: 1, Bytes: 100, HasBytes: true})
		if i == 7 {
			m.Add(&keyset.Key{Text: []byte("rank:all"), Count: 1, Bytes: 6e6, HasBytes: true})
		}
	}
	if all := m.Templates(); len(all) != 2 || all[1].Text != "rank:all" {
		t.Errorf("got %d templates, the last being %s; want 2, the last being rank:all", len(all), all[len(all)-1].Text)
	}
}
