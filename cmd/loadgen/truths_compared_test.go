package main

func init() { truths = append(truths, comparedTruths...) }

// comparedTruths holds the rows of the table that are about the connections and the rate of compared systems.
var comparedTruths = []truth{
	{"ten times slower", systems{sysA: {limit(1000)}, sysB: {limit(100)}}, []reading{
		{line: runLine + "--vs " + sysB + " --runs 5 --gate throughput>-10%", exit: exitGate,
			want:  "peak_ops_per_s=1000|100 throughput_ops_per_s=40..60 limited_by=server gate_outcome=|broken",
			gates: "-92% < throughput < -88%"},
		{line: runLine + "--vs " + sysA + " --runs 5 --gate throughput>-10%",
			want: "peak_ops_per_s=1000 gate_outcome=|held"},
		{line: runLine + "--vs " + sysB + " --runs 5 --turns 500ms --gate throughput>-10% --cannot-tell-exit 4", exit: 4}, // slices have no peak
	}},
	{"slower but nearer", systems{sysA: {limit(2000), distance(85 * ms)}, sysB: {limit(750), distance(5 * ms)}}, []reading{
		{line: versusLine,
			want:  "throughput_ops_per_s=2000|750 outcome=|worse connections=800 limited_by=server bounds=",
			gates: "-66% < throughput < -59%"},
		{line: versusLine + "-c 50",
			want: "throughput_ops_per_s=560..590|750 outcome=|better connections=50 limited_by=connections|server bounds="},
		{line: sweepLine + sysA + " " + sysB + " --vary value-size=50,100",
			want: "throughput_ops_per_s=2000|2000|750|750 limited_by="},
	}},
	{"far slower but nearer", systems{sysA: {limit(2000), distance(200 * ms)}, sysB: {limit(100)}}, []reading{
		{line: runLine + "--rate 0 --vs " + sysB + " --runs 1", // the connections that saturate one would time out on the other
			want: "connections=180..220 limited_by=connections|server bounds=throughput_ops_per_s:at_least| verdict=VALID"},
		{line: sweepLine + sysA + " " + sysB + " --vary value-size=50,100",
			want: "limited_by=connections|connections||"},
	}},
}
