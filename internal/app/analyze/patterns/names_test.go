package patterns

import (
	"fmt"
	"math"
	"math/rand/v2"
	"strconv"
	"strings"
	"time"
)

const (
	hexDigits = "0123456789abcdef"
	base36    = "0123456789abcdefghijklmnopqrstuvwxyz"
	base62    = base36 + "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
)

// expand returns a name with random text for each placeholder of a pattern.
func expand(r *rand.Rand, pattern string) string {
	var name strings.Builder
	for {
		before, rest, found := strings.Cut(pattern, "<")
		name.WriteString(before)
		if !found {
			return name.String()
		}
		var placeholder string
		placeholder, pattern, _ = strings.Cut(rest, ">")
		name.WriteString(fill(r, placeholder))
	}
}

// fill returns random text for a placeholder.
func fill(r *rand.Rand, placeholder string) string {
	kind := strings.TrimRight(placeholder, "0123456789")
	n, _ := strconv.Atoi(placeholder[len(kind):])
	switch kind {
	case "int":
		return strconv.Itoa(r.IntN(10_000_000))
	case "hex":
		return characters(r, hexDigits, n)
	case "HEX":
		return strings.ToUpper(characters(r, hexDigits, n))
	case "b36:":
		return characters(r, base36, n)
	case "b62:":
		return characters(r, base62, n)
	case "url:":
		return characters(r, base62+"-_", n)
	case "bytes:":
		return string(binary(r, n))
	case "uuid":
		return expand(r, "<hex8>-<hex4>-4<hex3>-<hex4>-<hex12>")
	case "ulid":
		return "01J" + characters(r, "0123456789ABCDEFGHJKMNPQRSTVWXYZ", 23)
	case "mac":
		return expand(r, "<hex2>:<hex2>:<hex2>:<hex2>:<hex2>:<hex2>")
	case "epoch":
		return strconv.Itoa(1_700_000_000 + r.IntN(1e8))
	case "millis":
		return expand(r, "<epoch>000")
	case "date", "day":
		layout := map[string]string{"date": time.DateOnly, "day": "20060102"}[kind]
		return time.Unix(1_700_000_000+r.Int64N(1e8), 0).UTC().Format(layout)
	case "ip":
		return fmt.Sprintf("%d.%d.%d.%d", 1+r.IntN(223), r.IntN(256), r.IntN(256), r.IntN(256))
	case "address":
		return expand(r, among(r, "<ip>", "<ip>", "2001:db8:<hex4>:<hex3>::<hex4>", "2a02:<hex3>:<hex4>:<hex4>:<hex4>:<hex2>:<hex4>:<hex4>"))
	case "word":
		return word(zipf(r, 20_000))
	case "tenant":
		return word(100+zipf(r, 300)) + among(r, "", "", "", "-inc")
	case "login":
		return word(zipf(r, 500)) + among(r, "", "", ".", "_", "-") + word(r.IntN(20_000)) + among(r, "", "", strconv.Itoa(r.IntN(100)))
	case "person": // few first names, of which each is frequent
		return word(r.IntN(20)) + among(r, ".", "_", "-", "") + word(r.IntN(3000)) + among(r, "", strconv.Itoa(r.IntN(100))) + among(r, "", "", "@mail.example")
	case "host":
		return word(r.IntN(20_000)) + among(r, ".com", ".org", ".social", ".co.uk")
	case "email":
		return expand(r, "<login>@") + among(r, "mail.example", "post.example", fill(r, "host"))
	case "slug":
		return words(r, "-", 1+r.IntN(6))
	case "query":
		return words(r, " ", 1+r.IntN(4))
	case "path":
		return expand(r, strings.Repeat("<slug>/", r.IntN(4))+"<slug>")
	case "java":
		return "\xac\xed\x00\x05t\x00" + string(rune(8+r.IntN(60)))
	}
	return among(r, strings.Split(placeholder, "|")...)
}

func among(r *rand.Rand, texts ...string) string { return texts[r.IntN(len(texts))] }

func characters(r *rand.Rand, alphabet string, n int) string {
	text := make([]byte, n)
	for i := range text {
		text[i] = alphabet[r.IntN(len(alphabet))]
	}
	return string(text)
}

func binary(r *rand.Rand, n int) []byte {
	data := make([]byte, n)
	for i := range data {
		data[i] = byte(r.Uint32())
	}
	return data
}

// zipf returns a number below n. Small numbers are frequent, as common words are.
func zipf(r *rand.Rand, n int) int { return int(math.Pow(float64(n+1), r.Float64())) - 1 }

// word returns a different word for each number.
func word(number int) (text string) {
	const consonants, vowels = "bdfghklmnprstvz", "aeiou"
	for number += 75; number > 0; number /= 75 {
		text += string(consonants[number%15]) + string(vowels[number/15%5])
	}
	return text
}

func words(r *rand.Rand, between string, n int) string {
	list := make([]string, n)
	for i := range list {
		list[i] = fill(r, "word")
	}
	return strings.Join(list, between)
}
