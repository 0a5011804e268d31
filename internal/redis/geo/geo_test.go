package geo

import (
	"cmp"
	"math"
	"math/big"
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"
)

// TestTrigonometry checks that sin² + cos² = 1 to a higher precision than
// float64's. It also checks that arcsine is the inverse of sine.
func TestTrigonometry(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	square := func(e exact) *big.Float {
		x := new(big.Float).SetPrec(200).SetFloat64(e.value)
		x.Add(x, new(big.Float).SetFloat64(e.rest))
		return x.Mul(x, x)
	}
	for range 100_000 {
		x := random.Float64() * math.Pi
		a, rest := nearest(x)
		off := square(rotate(a.sine, a.cosine, rest))
		off.Add(off, square(rotate(a.cosine, a.sine.negative(), rest)))
		if diff, _ := off.Sub(off, big.NewFloat(1)).Float64(); math.Abs(diff) > 0x1p-64 {
			t.Fatalf("sin² + cos² of %v is off by %g", x, diff)
		}
		if got := math.Abs(sine(x) - math.Sin(x)); got > 0x1p-52 {
			t.Fatalf("the sine of %v is off by %g", x, got)
		}
		if x < 1.5 {
			if back := arcsine(sine(x)); math.Abs(back-x) > 0x1p-49 {
				t.Fatalf("the arcsine of the sine of %v is %v", x, back)
			}
		}
	}
}

// TestScores converts places to scores and back.
func TestScores(t *testing.T) {
	for _, p := range []Place{{13.361389, 38.115556}, {-180, -MaxLatitude}, {0, 0}, {179.9999, 85}} {
		back := Of(p.Score())
		if math.Abs(back.Longitude-p.Longitude) > 1e-5 || math.Abs(back.Latitude-p.Latitude) > 1e-5 || back.Score() != p.Score() {
			t.Errorf("round trip of %v through its score gave %v", p, back)
		}
	}
	if hash := string(Place{13.36138933897018433, 38.11555639549629859}.AppendGeohash(nil)); hash != "sqc8b49rny0" {
		t.Errorf("the geohash of Palermo is %s, want sqc8b49rny0", hash)
	}
	for _, odd := range []float64{math.NaN(), math.Inf(1), math.Inf(-1), -1, 1e300, 0x1p63, 0.5} {
		if p := Of(odd); !p.Valid() {
			t.Errorf("score %v decodes to the invalid place %v", odd, p)
		}
	}
}

// TestRanges checks that every place in an area lies in exactly one of the
// area's score ranges. Redis's ranges do not continue across the date line or
// the poles, so the test uses areas far from both.
func TestRanges(t *testing.T) {
	random := rand.New(rand.NewPCG(5, 6))
	places := make([]Place, 3000)
	for i := range places {
		places[i] = Of(Place{random.Float64()*100 - 50, random.Float64()*100 - 50}.Score())
	}
	found := 0
	for range 300 {
		a := Area{Centre: places[random.IntN(len(places))], Unit: 1000, Box: random.IntN(2) == 0}
		a.Radius, a.Width, a.Height = random.Float64()*2000, random.Float64()*2000, random.Float64()*2000
		search, ranges := NewSearch(a), a.Ranges()
		for _, p := range places {
			_, inside := search.Within(p.Score())
			if !inside {
				continue
			}
			found++
			times := 0
			for _, r := range ranges {
				if score := p.Score(); score >= r.Min && score < r.Max {
					times++
				}
			}
			if times != 1 {
				t.Fatalf("%+v: %v is in %d ranges, want 1", a, p, times)
			}
		}
	}
	if found < 1000 {
		t.Errorf("found only %d places, want at least 1000", found)
	}
}

// TestAppendDegrees compares the digits with those of package strconv, which is
// exact and slow.
func TestAppendDegrees(t *testing.T) {
	random := rand.New(rand.NewPCG(7, 8))
	for i := range 100_000 {
		d := random.Float64()*360 - 180
		switch i % 4 {
		case 0:
			d = Of(float64(random.Uint64N(1 << 52))).Latitude
		case 1:
			d = math.Ldexp(d, -random.IntN(90))
		case 2:
			d = math.Round(d*8) / 8
		}
		want := strings.TrimRight(strings.TrimRight(strconv.FormatFloat(d, 'f', 17, 64), "0"), ".")
		if want == "-0" {
			want = "0"
		}
		if got := string(AppendDegrees(nil, d)); got != want {
			t.Fatalf("%v is written as %s, want %s", d, got, want)
		}
	}
	for want, length := range map[string]float64{"0.0000": 0, "0.0001": 0.00006, "0.7750": 0.775, "166274.1516": 166274.15156960033} {
		if got := string(AppendLength(nil, length)); got != want {
			t.Errorf("%v is written as %s, want %s", length, got, want)
		}
	}
}

// TestWithin checks search results against Distance, including near the poles
// and across the date line.
func TestWithin(t *testing.T) {
	random := rand.New(rand.NewPCG(9, 10))
	anywhere := func() Place {
		return Place{random.Float64()*2*MaxLongitude - MaxLongitude, random.Float64()*2*MaxLatitude - MaxLatitude}
	}
	for range 500 {
		a := Area{Centre: anywhere(), Radius: math.Pow(10, 1+6.4*random.Float64()), Unit: 1}
		search, box := NewSearch(a), NewSearch(Area{Centre: a.Centre, Box: true, Width: a.Radius, Height: a.Radius, Unit: 1})
		last, _ := search.Within(a.Centre.Score())
		for range 200 {
			p := anywhere()
			if random.IntN(2) == 0 { // near the edge
				p = Place{a.Centre.Longitude + (random.Float64()-0.5)*a.Radius/3e4, a.Centre.Latitude + (random.Float64()-0.5)*a.Radius/3e4}
			}
			if !p.Valid() {
				continue
			}
			p = Of(p.Score())
			far := Distance(a.Centre, p)
			hit, inside := search.Within(p.Score())
			if inside != (far <= a.Radius) || search.Metres(hit) != far {
				t.Fatalf("%+v: place %v is %v metres away, but the search reports inside = %v and %v metres", a, p, far, inside, search.Metres(hit))
			}
			if got, want := search.Compare(&last, &hit), cmp.Compare(search.Metres(last), far); got != want {
				t.Fatalf("%+v: Compare(%+v, %+v) = %d, want %d", a, last, hit, got, want)
			}
			last = hit
			eastWest := Distance(p, Place{a.Centre.Longitude, p.Latitude})
			north := Distance(a.Centre, Place{a.Centre.Longitude, p.Latitude})
			if _, inside := box.Within(p.Score()); inside != (eastWest <= a.Radius/2 && north <= a.Radius/2) {
				t.Fatalf("%+v: place %v is %v metres east or west and %v north or south, but the box search reports inside = %v", a, p, eastWest, north, inside)
			}
		}
	}
}

func BenchmarkWithin(b *testing.B) {
	search := NewSearch(Area{Centre: Place{13.361389, 38.115556}, Box: true, Width: 400, Height: 400, Unit: 1000})
	score := Place{15.087269, 37.502669}.Score()
	for b.Loop() {
		if _, inside := search.Within(score); !inside {
			b.Fatal()
		}
	}
}

func BenchmarkDistance(b *testing.B) {
	p, q := Place{13.361389, 38.115556}, Place{15.087269, 37.502669}
	for b.Loop() {
		if Distance(p, q) == 0 {
			b.Fatal()
		}
	}
}
