package workloads

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"slotbench/internal/lists"
)

// MaxValueBytes is the size of the longest value that a workload makes.
const MaxValueBytes = 64 << 20

// maxSizes is the largest number of sizes in a weighted list.
const maxSizes = 1024

// sizes is a distribution of value sizes in bytes.
type sizes struct {
	kind      sizeKind
	low, high int // smallest and largest size that can be drawn
	median    float64
	sigma     float64 // standard deviation of the size's logarithm
	list      []int
	choice    choice
	listMean  float64
	heavy     *heavy  // for gpareto and gev
	parts     []sizes // for mixture and histogram
}

type sizeKind uint8

const (
	sizeConstant sizeKind = iota
	sizeUniform
	sizeList
	sizeLognormal
	sizeHeavy
	sizeMixture
)

// sizeForms lists the ways to write a value size, for errors and help.
const sizeForms = `want bytes ("100", "1KiB"), a range ("100-1000"), sizes with weights ("100:70,1000:30"), "lognormal:median=200,sigma=1,max=65536", "gpareto:location=15,scale=214,shape=0.35", "gev:…", "histogram:0-63:10,64-255:30", or a mixture, "0.4 2-14 | 0.6 gpareto:…"`

// compileSizes returns the distribution of a validated size form, prepared for
// fast draws.
func compileSizes(text string) sizes {
	s, _ := parseSizes(text)
	s.prepare()
	return s
}

// parseSizes reads a value size in the form of --value-size and of workload
// files.
func parseSizes(text string) (sizes, error) {
	text = strings.TrimSpace(text)
	if strings.Contains(text, "|") {
		return parseMixed(text)
	}
	if name, rest, named := strings.Cut(text, ":"); named {
		switch name {
		case "lognormal":
			return parseLognormal(rest)
		case "gpareto", "gev":
			return parseHeavy(name, rest)
		case "histogram":
			return parseHistogram(rest)
		}
	}
	if strings.ContainsAny(text, ":,") {
		return parseSizeList(text)
	}
	first, last, ranged := strings.Cut(text, "-")
	low, err := parseBytes(first)
	if err != nil || !ranged {
		return sizes{low: low, high: low}, err
	}
	high, err := parseBytes(last)
	if err != nil {
		return sizes{}, err
	}
	if high < low {
		return sizes{}, fmt.Errorf("the range %q runs backwards", text)
	}
	return sizes{kind: sizeUniform, low: low, high: high}, nil
}

func parseSizeList(text string) (sizes, error) {
	s := sizes{kind: sizeList}
	var weights []float64
	for entry := range strings.SplitSeq(text, ",") {
		if len(s.list) == maxSizes {
			return sizes{}, fmt.Errorf("more than %d sizes", maxSizes)
		}
		sizeText, weightText, _ := strings.Cut(entry, ":")
		size, err := parseBytes(sizeText)
		if err != nil {
			return sizes{}, err
		}
		weight, ok := parseWeight(weightText)
		if !ok {
			return sizes{}, fmt.Errorf("%q: want SIZE:WEIGHT, the weight above 0 and at most %g", entry, maxWeight)
		}
		s.list, weights = append(s.list, size), append(weights, weight)
	}
	sum := lists.Sum(weights)
	for i, size := range s.list {
		s.listMean += float64(size) * weights[i] / sum
	}
	s.low, s.high, s.choice = slices.Min(s.list), slices.Max(s.list), newChoice(weights)
	return s, nil
}

// parseWeight reads the weight of an entry in a list. ok is false unless the
// weight is above 0 and at most maxWeight.
func parseWeight(text string) (weight float64, ok bool) {
	weight, err := strconv.ParseFloat(strings.TrimSpace(text), 64)
	return weight, err == nil && weight > 0 && weight <= maxWeight
}

// parseParameters reads the parameters of a distribution, such as
// "scale=214,max=65536". It sets the limits of s from min and max, and passes
// the other parameters to set.
func (s *sizes) parseParameters(distribution, text string, set func(name, value string) error) (err error) {
	s.low, s.high = 1, MaxValueBytes
	for entry := range strings.SplitSeq(text, ",") {
		name, value, _ := strings.Cut(entry, "=")
		switch name = strings.TrimSpace(name); name {
		case "min":
			s.low, err = parseBytes(value)
		case "max":
			s.high, err = parseBytes(value)
		default:
			err = set(name, value)
		}
		if err != nil {
			return err
		}
	}
	if s.low > s.high {
		return fmt.Errorf("%s: min %d is above max %d", distribution, s.low, s.high)
	}
	return nil
}

// parseLognormal reads "median=200,sigma=1,max=65536".
func parseLognormal(text string) (sizes, error) {
	s := sizes{kind: sizeLognormal}
	median := 0
	err := s.parseParameters("lognormal", text, func(name, value string) (err error) {
		switch name {
		case "median":
			median, err = parseBytes(value)
		case "sigma":
			s.sigma, err = strconv.ParseFloat(strings.TrimSpace(value), 64)
			if err != nil || !(s.sigma > 0 && s.sigma <= 10) {
				err = fmt.Errorf("sigma %q: want a number above 0 and at most 10", value)
			}
		default:
			err = fmt.Errorf("lognormal has no %q; it takes median, sigma, min and max", name)
		}
		return err
	})
	if err == nil && (median < 1 || s.sigma == 0) {
		err = errors.New("lognormal needs a median of at least 1 and a sigma")
	}
	s.median = float64(median)
	return s, err
}

// parseBytes reads a whole number of bytes, or one followed by KiB or MiB.
func parseBytes(text string) (int, error) {
	text = strings.TrimSpace(text)
	digits, unit := text, 1
	if rest, ok := strings.CutSuffix(text, "KiB"); ok {
		digits, unit = rest, 1<<10
	} else if rest, ok := strings.CutSuffix(text, "MiB"); ok {
		digits, unit = rest, 1<<20
	}
	n, err := strconv.ParseUint(strings.TrimSpace(digits), 10, 32)
	if err != nil {
		return 0, fmt.Errorf("%q is no size: %s", text, sizeForms)
	}
	if n*uint64(unit) > MaxValueBytes {
		return 0, fmt.Errorf("%q is above the limit of %d bytes", text, MaxValueBytes)
	}
	return int(n) * unit, nil
}

func (s *sizes) draw(r *random) int {
	switch s.kind {
	case sizeUniform:
		return s.low + int(r.below(uint64(s.high-s.low+1)))
	case sizeList:
		return s.list[s.choice.draw(r)]
	case sizeLognormal:
		size := s.median * math.Exp(s.sigma*r.normal())
		return int(min(max(math.Round(size), float64(s.low)), float64(s.high)))
	case sizeHeavy:
		return s.heavy.draw(r)
	case sizeMixture:
		return s.parts[s.choice.draw(r)].draw(r)
	}
	return s.low
}

// mean returns the expected size in bytes.
func (s *sizes) mean() float64 {
	switch s.kind {
	case sizeUniform:
		return float64(s.low+s.high) / 2
	case sizeList:
		return s.listMean
	case sizeLognormal:
		return s.lognormalMean()
	case sizeHeavy:
		return s.heavy.mean()
	case sizeMixture:
		return s.mixtureMean()
	}
	return float64(s.low)
}

// lognormalMean returns the mean of the sizes, of which some were limited to
// the bounds. It adds each bound times the probability of sizes beyond it, and
// the partial expectation between the bounds.
func (s *sizes) lognormalMean() float64 {
	deviations := func(bound int) float64 {
		return (math.Log(max(float64(bound), 0.5)) - math.Log(s.median)) / s.sigma
	}
	low, high := deviations(s.low), deviations(s.high)
	below, above := normalBelow(low), 1-normalBelow(high)
	between := s.median * math.Exp(s.sigma*s.sigma/2) * (normalBelow(high-s.sigma) - normalBelow(low-s.sigma))
	return float64(s.low)*below + float64(s.high)*above + between
}

// normalBelow returns the probability that a standard normal variable is below
// x.
func normalBelow(x float64) float64 { return math.Erfc(-x/math.Sqrt2) / 2 }
