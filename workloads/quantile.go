package workloads

import (
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"
)

// heavy is a distribution of sizes with a heavy tail. Sizes are drawn by its
// quantile function. The function is computed once for evenly spaced
// probabilities, the knots. A draw interpolates between two knots, which is ten
// times faster than computing the function. In the first and the last section,
// the function may be infinitely steep, so a draw computes it.
type heavy struct {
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

// at returns the quantile of u, limited to the range from low to high. 0 ≤ u <
// 1.
func (h *heavy) at(u float64) float64 { return min(max(h.quantile(u), h.low), h.high) }

func (h *heavy) draw(r *random) int {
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
func (h *heavy) mean() float64 {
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
// value distribution (Jenkinson, QJRMS 81, 1955). The sign of the shape is that
// of Atikoglu et al.: if the shape is positive, large values have the long
// tail.
func extremeQuantile(location, scale, shape float64) func(float64) float64 {
	return func(u float64) float64 {
		gumbel := math.Log(-math.Log(u))
		if shape == 0 {
			return location - scale*gumbel
		}
		return location + scale*math.Expm1(-shape*gumbel)/shape
	}
}

// heavyFamilies holds the distributions by their names in size forms.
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
	s.heavy = &heavy{low: float64(s.low), high: float64(s.high), quantile: heavyFamilies[distribution](location, scale, shape)}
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

// parseMixed reads size forms with weights, such as "0.56 gpareto:scale=214 |
// 0.44 2-14".
func parseMixed(text string) (sizes, error) {
	return parseMixture(strings.Split(text, "|"), func(entry string) (form, weight string) {
		weight, form, _ = strings.Cut(strings.TrimSpace(entry), " ")
		return form, weight
	})
}

// parseMixture reads several forms with weights. None of them may be a mixture
// itself.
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
			return sizes{}, errors.New("a mixture of mixtures; write the parts out")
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
