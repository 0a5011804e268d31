package compattest

import (
	"math/rand/v2"
	"strings"
)

// A line has one alternative of each of a program's rows. A "+" stands for a space
// within a word.
var (
	benchmarkOptions = [][]string{
		{"-n 60", "-n 120"},
		{"-c 1", "-c 3"},
		{"", "", "-q", "--csv", "-q --csv"},
		{"", "-P 4"},
		{"", "-d 100"},
		{"", "-r 50"},
		{"", "", "-k 0"},
		{"", "", "--threads 1"},
		{"", "--precision 1"},
		{"-t get", "-t set,incr", "-t ping", "-t lrange_100", "-t mset", "hset h f __rand_int__"},
	}
	memtierOptions = [][]string{
		{"-t 1 -c 1", "-t 2 -c 2", "-t 1 -c 3 --pipeline 4"},
		{"-n 200", "-n 120 --key-maximum 50", "-n allkeys --key-minimum 1 --key-maximum 200"},
		{"", "--hide-histogram"},
		{"", "", "--print-percentiles 50,90,95,99,99.5,99.9,99.95,99.99", "--print-percentiles 99.999,5,25.25"},
		{"", "", "", "-x 2", "-x 2 --print-all-runs"},
		{"", "-o table.txt"},
		{"", "--json-out-file all.json", "--json-out-file all.json"},
		{"", "--client-stats client"},
		{"", "--hdr-file-prefix hdr"},
		{"", "-d 100 -R", "--data-size-range 10-20", "--data-size-list 10:1,20:3"},
		{
			"", "--ratio 1:0", "--ratio 0:1", "--ratio 1:1 --expiry-range 10-20 -P resp3", "--command PING",
			"--command set+__key__+__data__ --command GET+__key__ --command GET+a",
			"--command ZREVRANGEBYSCORE+z+1+0 --command GET+a --command GET+b --command-stats-breakdown line",
		},
	}
)

// Line draws the arguments for a short run of a program, without its server. The files
// that they name lie in the working directory.
func Line(program string, random *rand.Rand) (args []string) {
	rows := benchmarkOptions
	if program == "memtier_benchmark" {
		rows = memtierOptions
	}
	for _, row := range rows {
		for word := range strings.FieldsSeq(row[random.IntN(len(row))]) {
			args = append(args, strings.ReplaceAll(word, "+", " "))
		}
	}
	return args
}
