package workloads

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"slotbench/internal/base/lists"
	"slotbench/internal/base/size"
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
	heavy     *heavyTailed // for gpareto and gev
	parts     []sizes      // for mixture and histogram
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

// compileSizes parses a validated size specification and prepares the
// distribution for fast draws.
func compileSizes(text string) sizes {
	s, _ := parseSizes(text)
	s.prepare()
	return s
}

// parseSizes reads a value size as written in --value-size and in workload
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
			return sizes{}, fmt.Errorf("%q: want SIZE:WEIGHT, with a weight above 0 and at most %g", entry, maxWeight)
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
// "scale=214,max=65536". It takes the bounds of s from "min" and "max", and
// calls set for each other parameter.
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

// parseBytes reads the size of one value.
func parseBytes(text string) (int, error) {
	text = strings.TrimSpace(text)
	n, err := size.Whole(text)
	if err != nil {
		return 0, fmt.Errorf("%q is not a size: %s", text, sizeForms)
	}
	if n > MaxValueBytes {
		return 0, fmt.Errorf("%q is above the limit of %d bytes", text, MaxValueBytes)
	}
	return int(n), nil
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

// lognormalMean returns the mean size after clamping to the bounds. This is the
// partial expectation between the bounds, plus each bound multiplied by the
// probability of a size beyond it.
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

// heavyTailed is a distribution of sizes with a heavy tail. Sizes are drawn
// using its quantile function. The function is computed once for evenly spaced
// probabilities, the knots. A draw interpolates between two knots, which is ten
// times faster than computing the function. In the first and the last section,
// the function may be infinitely steep, so a draw there evaluates the function
// directly.
type heavyTailed struct {
	low, high float64 // sizes outside this range become low or high
	quantile  func(u float64) float64
	knots     []float64 // knots[i] is the quantile of i/heavyKnots; nil before prepare
}

const heavyKnots = 1024

// prepare computes the knots, so that draws are fast. The parser does not do
// this, because a file may have thousands of sizes.
func (s *sizes) prepare() {
	for i := range s.parts {
		s.parts[i].prepare()
	}
	if h := s.heavy; h != nil && h.knots == nil {
		h.knots = make([]float64, heavyKnots)
		for i := range h.knots {
			h.knots[i] = h.at(float64(i) / heavyKnots)
		}
	}
}

// at returns the quantile of u, clamped to [h.low, h.high]. u must be in [0,
// 1).
func (h *heavyTailed) at(u float64) float64 { return min(max(h.quantile(u), h.low), h.high) }

func (h *heavyTailed) draw(r *random) int {
	u := r.unit()
	at := u * heavyKnots
	i := int(at)
	// The first and the last section may be infinitely steep.
	if i == 0 || i == heavyKnots-1 || h.knots == nil {
		return int(math.Round(h.at(u)))
	}
	below := h.knots[i]
	return int(below + (h.knots[i+1]-below)*(at-float64(i)) + 0.5)
}

// mean estimates the expected size: the mean of the quantiles at many evenly
// spaced probabilities.
func (h *heavyTailed) mean() float64 {
	const slices = 1 << 14
	sum := 0.0
	for i := range slices {
		sum += h.at((float64(i) + 0.5) / slices)
	}
	return sum / slices
}

// paretoQuantile returns the quantile function of the generalized Pareto
// distribution (Pickands, Annals of Statistics 3(1), 1975).
func paretoQuantile(location, scale, shape float64) func(float64) float64 {
	return func(u float64) float64 {
		if shape == 0 {
			return location - scale*math.Log1p(-u)
		}
		return location + scale*math.Expm1(-shape*math.Log1p(-u))/shape
	}
}

// extremeQuantile returns the quantile function of the generalized extreme
// value distribution (Jenkinson, QJRMS 81, 1955). The sign of the shape follows
// Atikoglu et al.: if the shape is positive, the long tail is on the right.
func extremeQuantile(location, scale, shape float64) func(float64) float64 {
	return func(u float64) float64 {
		gumbel := math.Log(-math.Log(u))
		if shape == 0 {
			return location - scale*gumbel
		}
		return location + scale*math.Expm1(-shape*gumbel)/shape
	}
}

// heavyFamilies maps the names used in size specifications to the distributions.
var heavyFamilies = map[string]func(location, scale, shape float64) func(float64) float64{
	"gpareto": paretoQuantile,
	"gev":     extremeQuantile,
}

// parseHeavy reads "location=15,scale=214.476,shape=0.348238,max=65536".
func parseHeavy(distribution, text string) (sizes, error) {
	s := sizes{kind: sizeHeavy}
	location, scale, shape := 0.0, 0.0, 0.0
	err := s.parseParameters(distribution, text, func(name, value string) (err error) {
		switch name {
		case "location":
			location, err = parseParameter(name, value, -maxParameter, maxParameter)
		case "scale":
			scale, err = parseParameter(name, value, math.SmallestNonzeroFloat64, maxParameter)
		case "shape":
			shape, err = parseParameter(name, value, -maxShape, maxShape)
		default:
			err = fmt.Errorf("%s has no %q; it takes location, scale, shape, min and max", distribution, clip(name))
		}
		return err
	})
	if err == nil && scale == 0 {
		err = fmt.Errorf("%s needs a scale", distribution)
	}
	s.heavy = &heavyTailed{low: float64(s.low), high: float64(s.high), quantile: heavyFamilies[distribution](location, scale, shape)}
	return s, err
}

// The limits of a distribution's parameters.
const (
	maxParameter = 1e9
	maxShape     = 10
)

func parseParameter(field, text string, low, high float64) (float64, error) {
	value, err := strconv.ParseFloat(strings.TrimSpace(text), 64)
	if err != nil || !(value >= low && value <= high) {
		return 0, fmt.Errorf("%s %q: want a number from %g to %g", field, clip(text), low, high)
	}
	return value, nil
}

// parseHistogram reads ranges with weights, such as "0-64:10,64-128:30". All
// sizes of a range are equally likely.
func parseHistogram(text string) (sizes, error) {
	return parseMixture(strings.Split(text, ","), func(entry string) (form, weight string) {
		form, weight, _ = strings.Cut(entry, ":")
		return form, weight
	})
}

// parseMixed reads weighted size specifications, such as "0.56
// gpareto:scale=214 | 0.44 2-14".
func parseMixed(text string) (sizes, error) {
	return parseMixture(strings.Split(text, "|"), func(entry string) (form, weight string) {
		weight, form, _ = strings.Cut(strings.TrimSpace(entry), " ")
		return form, weight
	})
}

// parseMixture reads several weighted size specifications. None of them may be
// a mixture itself.
func parseMixture(entries []string, split func(string) (form, weight string)) (sizes, error) {
	if len(entries) > maxSizes {
		return sizes{}, fmt.Errorf("more than %d sizes", maxSizes)
	}
	s := sizes{kind: sizeMixture, low: MaxValueBytes}
	var weights []float64
	for _, entry := range entries {
		form, weightText := split(entry)
		weight, ok := parseWeight(weightText)
		if !ok {
			return sizes{}, fmt.Errorf("%q: the weight must be above 0 and at most %g", clip(entry), maxWeight)
		}
		if strings.Contains(form, "|") || strings.HasPrefix(strings.TrimSpace(form), "histogram:") {
			return sizes{}, errors.New("mixtures cannot be nested; list all parts in one mixture")
		}
		part, err := parseSizes(form)
		if err != nil {
			return sizes{}, err
		}
		s.parts, weights = append(s.parts, part), append(weights, weight)
		s.low, s.high = min(s.low, part.low), max(s.high, part.high)
	}
	s.choice = newChoice(weights)
	return s, nil
}

// mixtureMean returns the mean size. Each part counts by its weight.
func (s *sizes) mixtureMean() (mean float64) {
	for i, share := range s.choice.shares() {
		mean += share * s.parts[i].mean()
	}
	return mean
}
