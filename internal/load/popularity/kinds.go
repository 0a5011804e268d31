package popularity

import "fmt"

// The names of the kinds that package workloads exports. Another kind needs no constant.
const (
	Uniform       = "uniform"
	Zipf          = "zipf"
	ScrambledZipf = "scrambled-zipf"
	Sequential    = "sequential"
	Hotspot       = "hotspot"
	Latest        = "latest"
	KeyRange      = "key-range"
	Exponential   = "exponential"
	Gaussian      = "gaussian"
)

// The defaults and limits that package workloads exports, and explains.
const (
	DefaultExponent    = 0.99
	MaxExponent        = 100
	DefaultHotData     = 0.2
	DefaultHotRequests = 0.8
	DefaultPercentile  = 95
	DefaultFraction    = 0.857
	DefaultMean        = 0.5
	DefaultDeviation   = 1.0 / 6
)

// Kinds describes all key distributions, in the order of the help.
var Kinds = []Kind{
	{Name: Uniform},
	{
		Name:       Zipf,
		Parameters: []Parameter{zipfExponent},
		Words:      "%s",
		Example:    "zipf:exponent=1.2",
		TakesOrder: true,
	},
	{Name: ScrambledZipf},
	{Name: Sequential},
	{
		Name: Hotspot,
		Parameters: []Parameter{
			share("data", DefaultHotData, "the share of the keys that is hot"),
			share("requests", DefaultHotRequests, "the share of the requests that the hot keys get"),
		},
		Words:      "(%s of the keys get %s)",
		Example:    "hotspot:data=0.01,requests=0.9",
		TakesOrder: true,
	},
	{
		Name:       Latest,
		Parameters: []Parameter{zipfExponent},
		Words:      "%s",
		Example:    "latest:exponent=1.2",
		OnlyKeys:   true,
	},
	{
		Name:          KeyRange,
		Parameters:    []Parameter{{Name: "key_ranges"}, {Name: "terms"}},
		Words:         "(%s ranges with the terms %s)",
		Example:       "key-range:key_ranges=30,terms=[14.18,-2.917,0.0164,-0.08082]",
		LacksDefaults: true,
		TakesOrder:    true,
		OnlyKeys:      true,
	},
	{
		Name: Exponential,
		Parameters: []Parameter{
			share("fraction", DefaultFraction, "the share of the keys that gets the percentile of the requests"),
			{
				Name:    "percentile",
				Default: DefaultPercentile,
				Accepts: func(value float64) bool { return value > 0 && value < 100 },
				Want:    "above 0 and below 100",
			},
		},
		Words:      "(fraction %s and percentile %s)", // the fraction gets more, since the tail is cut off
		Example:    "exponential:fraction=0.1,percentile=80",
		TakesOrder: true,
	},
	{
		Name: Gaussian,
		Parameters: []Parameter{
			{
				Name:    "mean",
				Default: DefaultMean,
				IsShare: true,
				Accepts: between(0, 1),
				Want:    "the position of the hottest key as a share of the keys, from 0 to 1",
			},
			share("stddev", DefaultDeviation, "the standard deviation as a share of the keys"),
		},
		Words:   "(mean %s and stddev %s)",
		Example: "gaussian:mean=0.9,stddev=0.02",
	},
}

// zipfExponent is the parameter of the kinds that follow Zipf's law.
var zipfExponent = Parameter{
	Name:    "exponent",
	Default: DefaultExponent,
	Accepts: between(0, MaxExponent),
	Want:    fmt.Sprint("a number from 0 to ", MaxExponent),
}

// share returns a parameter that is above 0 and at most 1.
func share(name string, byDefault float64, meaning string) Parameter {
	return Parameter{
		Name:    name,
		Default: byDefault,
		IsShare: true,
		Accepts: func(value float64) bool { return value > 0 && value <= 1 },
		Want:    meaning + ", above 0 and at most 1",
	}
}

// between accepts the numbers from least to most.
func between(least, most float64) func(float64) bool {
	return func(value float64) bool { return value >= least && value <= most }
}
