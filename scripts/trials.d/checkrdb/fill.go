package checkrdb

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"

	"slotbench/internal/redis/resp"
	"slotbench/scripts/trials.d/trial"
)

// rdbShape describes the keys of one type and encoding. Its commands create a
// key. In them, KEY stands for the key, and ARGS for a result of args.
type rdbShape struct {
	name     string
	commands []string
	args     func(r *rand.Rand) []string
}

func score(r *rand.Rand, _ int) string { return fmt.Sprint(r.Float64()) }

func field(_ *rand.Rand, i int) string { return fmt.Sprint("field:", i) }

func integers(r *rand.Rand, n, below int) (args []string) {
	for range n {
		args = append(args, strconv.Itoa(r.IntN(below)))
	}
	return args
}

func streamEntry(r *rand.Rand) []string {
	return []string{"name", trial.RandomText(r, 12), "value", strconv.Itoa(r.IntN(1e6))}
}

func xadds(n int) []string { return slices.Repeat([]string{"xadd KEY * ARGS"}, n) }

const expireFields = "hexpire KEY 5000 fields 2 field:1 field:2"

var streamGroup = []string{
	"xgroup create KEY workers 0",
	"xreadgroup group workers alice count 100 streams KEY >",
	"xreadgroup group workers bob count 20 streams KEY >",
}

var rdbShapes = []rdbShape{
	{"int", []string{"set KEY ARGS"}, func(r *rand.Rand) []string { return integers(r, 1, 1e9) }},
	{"long", []string{"set KEY ARGS"}, func(r *rand.Rand) []string { return []string{fmt.Sprint(r.Int64N(1e18) + 1e17)} }},
	{"short", []string{"set KEY ARGS"}, func(r *rand.Rand) []string { return trial.Elements(r, 1, 1+r.IntN(44), nil) }},
	{"shortttl", []string{"set KEY ARGS ex 5000"}, func(r *rand.Rand) []string { return trial.Elements(r, 1, 1+r.IntN(44), nil) }},
	{"raw", []string{"set KEY ARGS"}, func(r *rand.Rand) []string { return trial.Elements(r, 1, 45+r.IntN(1000), nil) }},
	{"same", []string{"set KEY ARGS"}, func(r *rand.Rand) []string { return []string{strings.Repeat("x", 30+r.IntN(3000))} }},
	{"big", []string{"set KEY ARGS"}, func(r *rand.Rand) []string { return trial.Elements(r, 1, 20000+r.IntN(50000), nil) }},
	{"listsmall", []string{"rpush KEY ARGS"}, func(r *rand.Rand) []string { return trial.Elements(r, 1+r.IntN(50), 12, nil) }},
	{"listlarge", []string{"rpush KEY ARGS"}, func(r *rand.Rand) []string { return trial.Elements(r, 2000, 20, nil) }},
	{"listbig", []string{"rpush KEY ARGS"}, func(r *rand.Rand) []string { return trial.Elements(r, 5, 12000, nil) }},
	{"intset", []string{"sadd KEY ARGS"}, func(r *rand.Rand) []string { return integers(r, 100, 1e5) }},
	{"setsmall", []string{"sadd KEY ARGS"}, func(r *rand.Rand) []string { return trial.Elements(r, 20, 10, nil) }},
	{"setlarge", []string{"sadd KEY ARGS"}, func(r *rand.Rand) []string { return trial.Elements(r, 700+r.IntN(600), 16, nil) }},
	{"zsetsmall", []string{"zadd KEY ARGS"}, func(r *rand.Rand) []string { return trial.Elements(r, 30, 10, score) }},
	{"zsetlarge", []string{"zadd KEY ARGS"}, func(r *rand.Rand) []string { return trial.Elements(r, 500+r.IntN(900), 16, score) }},
	{"hashsmall", []string{"hset KEY ARGS"}, func(r *rand.Rand) []string { return trial.Elements(r, 20, 20, field) }},
	{"hashlarge", []string{"hset KEY ARGS"}, func(r *rand.Rand) []string { return trial.Elements(r, 600+r.IntN(900), 30, field) }},
	{"hashlong", []string{"hset KEY ARGS"}, func(r *rand.Rand) []string { return trial.Elements(r, 10, 200, field) }},
	{"hashttl", []string{"hset KEY ARGS", expireFields}, func(r *rand.Rand) []string { return trial.Elements(r, 20, 20, field) }},
	{"hashlargettl", []string{"hset KEY ARGS", expireFields}, func(r *rand.Rand) []string { return trial.Elements(r, 900, 20, field) }},
	{"stream1", xadds(5), streamEntry},
	{"stream500", xadds(550), streamEntry},
	{"streamgroup", append(xadds(200), streamGroup...), streamEntry},
	{"hll", []string{"pfadd KEY ARGS"}, func(r *rand.Rand) []string { return trial.Elements(r, 300, 10, nil) }},
}

// checkRDBFill creates keys of every shape. It returns the commands that the
// server does not know.
func checkRDBFill(ctx context.Context, c *resp.Client, keys int) (refused []string, err error) {
	r := rand.New(rand.NewPCG(1, 2))
	for _, s := range rdbShapes {
		for i := range keys {
			key := fmt.Sprintf("%s:%0*d", s.name, 1+r.IntN(30), i)
			for _, text := range s.commands {
				command := strings.Fields(strings.Replace(text, "KEY", key, 1))
				if at := slices.Index(command, "ARGS"); at >= 0 {
					command = slices.Replace(command, at, at+1, s.args(r)...)
				}
				err := cmp.Or(c.Ask(command...).Err(), c.Err, ctx.Err())
				switch {
				case err == nil:
				case !strings.Contains(err.Error(), "unknown command"):
					return nil, fmt.Errorf("%s %s: %w", command[0], key, err)
				case !slices.Contains(refused, command[0]):
					refused = append(refused, command[0])
				}
			}
		}
	}
	return refused, nil
}
