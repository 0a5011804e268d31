package copy

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"slotbench/internal/app/keycopy"
	"slotbench/internal/base/size"
	"slotbench/internal/text/human"
	"slotbench/scripts/trials.d/trial"
)

// partLimit is how long each slow method is measured. It may copy only some of
// the keys in that time.
const partLimit = 15 * time.Second

// measure copies a server to a cluster in three ways, each time to an empty
// cluster. The source is a single server, because redis-cli cannot import from
// a cluster.
func (o *copyOptions) measure(ctx context.Context, p [2]string) error {
	size, err := parseBytes(o.size)
	if err != nil {
		return err
	}
	source, err := o.launch(ctx, p[0], 1)
	if err != nil {
		return err
	}
	defer source.End()
	target, err := o.launch(ctx, p[1], 3)
	if err != nil {
		return err
	}
	defer target.End()
	keys, err := fillMixed(source, size, o.seed)
	if err != nil {
		return err
	}
	s, err := o.copyOnce(ctx, source, target)
	if err != nil {
		return err
	}
	fmt.Printf("%s to %s, %s of mixed types (%s as DUMP has them), %d keys\n", p[0], p[1], human.Bytes(size), human.Bytes(s.Bytes), keys)
	mean := float64(s.Bytes) / float64(s.Keys)
	table := trial.NewTable("method\tMB/s\tkeys/s")
	row := func(name string, perSecond float64, remark string) {
		table.Row("%s\t%.2f\t%.0f\t%s", name, perSecond*mean/1e6, perSecond, remark)
	}
	ours := float64(s.Keys) / s.Took.Seconds()
	row("loadgen copy", ours, fmt.Sprintf("all %d keys; verified: %d same, %d different", s.Keys, s.Verified.Same, s.Verified.Different))
	for _, method := range []struct {
		name string
		run  func(context.Context, *trial.System, *trial.System) error
	}{{"redis-cli --cluster import", importAll}, {"DUMP and RESTORE key by key", keyByKey}} {
		target.AskAll("FLUSHALL")
		limited, cancel := context.WithTimeout(ctx, partLimit)
		began := time.Now()
		err := method.run(limited, source, target)
		took, whole := time.Since(began), limited.Err() == nil
		cancel()
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		if err != nil && whole {
			return fmt.Errorf("%s: %w", method.name, err)
		}
		copied := float64(target.KeyCount())
		if copied == 0 {
			return fmt.Errorf("%s has copied nothing: %w", method.name, err)
		}
		rate := copied / took.Seconds()
		row(method.name, rate, fmt.Sprintf("%.0f %% of the keys in %v; copy is %.1f times as fast", 100*copied/float64(keys), took.Round(time.Second), ours/rate))
	}
	table.Print()
	printP99("source", s.Latency.Source)
	printP99("target", s.Latency.Target)
	return errors.Join(source.Err(), target.Err())
}

func printP99(side string, l *keycopy.Latency) {
	fmt.Printf("p99 of the %s: %v before, %v during, %v after\n", side, l.Before.P99.Round(time.Microsecond), l.During.P99.Round(time.Microsecond), l.After.P99.Round(time.Microsecond))
}

func parseBytes(text string) (int64, error) {
	bytes, err := size.Whole(text)
	if err != nil || bytes < 1e6 || bytes > 1e9 {
		return 0, fmt.Errorf("-bytes %q: want 1mb to 1gb", text)
	}
	return bytes, nil
}

// fillMixed writes keys of five types with about size bytes of data in total.
// Half of the keys expire.
func fillMixed(s *trial.System, size int64, seed uint64) (keys int, err error) {
	random := rand.New(rand.NewPCG(seed, 3))
	field := func(_ *rand.Rand, i int) string { return "field" + strconv.Itoa(i) }
	index := func(_ *rand.Rand, i int) string { return strconv.Itoa(i) }
	err = trial.Fill(s.Addrs[0], func(add func(...string)) {
		for left := size; left > 0; keys++ {
			name := strconv.Itoa(keys)
			var command []string
			switch keys % 5 {
			case 0:
				command = []string{"SET", "string:" + name, trial.RandomText(random, 50+random.IntN(2000))}
			case 1:
				command = append([]string{"HSET", "hash:" + name}, trial.Elements(random, 1+random.IntN(40), 20, field)...)
			case 2:
				command = append([]string{"RPUSH", "list:" + name}, trial.Elements(random, 1+random.IntN(50), 20, nil)...)
			case 3:
				command = append([]string{"SADD", "set:" + name}, trial.Elements(random, 1+random.IntN(50), 15, nil)...)
			default:
				command = append([]string{"ZADD", "sorted:" + name}, trial.Elements(random, 1+random.IntN(40), 15, index)...)
			}
			for _, word := range command {
				left -= int64(len(word))
			}
			add(command...)
			if keys%2 == 0 {
				add("PEXPIREAT", command[1], "4000000000123")
			}
		}
	})
	return keys, err
}

// copyOnce copies all keys with loadgen copy.
func (o *copyOptions) copyOnce(ctx context.Context, source, target *trial.System) (*keycopy.Summary, error) {
	log := filepath.Join(trial.Folder(), "speed.jsonl")
	defer os.Remove(log) // the next pair starts a new log
	s := new(keycopy.Summary)
	r, err := trial.RunJSON(ctx, s, trial.Program("loadgen"), "copy", source.URL(), target.URL(), "--quiet", "--verify", "--format", "json", "--log", log)
	if err == nil {
		fmt.Printf("loadgen copy --verify took %.2f s of CPU time\n", r.CPU.Seconds())
	}
	return s, err
}

// importAll copies a server to a cluster with redis-cli --cluster import.
func importAll(ctx context.Context, source, target *trial.System) error {
	line, err := trial.CLI("--cluster", "import", target.Addrs[0], "--cluster-from", source.Addrs[0], "--cluster-copy")
	if err == nil {
		_, err = trial.Run(ctx, line...)
	}
	return err
}

// keyByKey copies as a simple script would: it reads and writes one key after
// the other, over connections that stay open.
func keyByKey(ctx context.Context, source, target *trial.System) error {
	for cursor := ""; cursor != "0"; {
		page := source.AskAll("SCAN", cmp.Or(cursor, "0"), "COUNT", "1000")[0]
		if len(page.Elems) != 2 {
			return source.Err()
		}
		cursor = page.Elems[0].Text
		for _, key := range page.Elems[1].Elems {
			if ctx.Err() != nil {
				return ctx.Err()
			}
			value, ttl := source.Ask("DUMP", key.Text), source.Ask("PTTL", key.Text).Text
			if ttl == "-1" {
				ttl = "0"
			}
			if err := target.Ask("RESTORE", key.Text, ttl, value.Text).Err(); err != nil {
				return err
			}
		}
	}
	return nil
}
