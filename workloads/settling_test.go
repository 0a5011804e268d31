package workloads

import (
	"math"
	"strings"
	"testing"
	"time"
)

// thousandKeys compiles the fields of a workload of 1,000 keys.
func thousandKeys(t *testing.T, fields string, o Options) *Workload {
	t.Helper()
	spec, err := Parse("w.yaml", []byte("{name: w, keys: 1000, "+fields+"}"))
	if err != nil {
		t.Fatal(fields, err)
	}
	w, err := spec.Compile(o)
	if err != nil {
		t.Fatal(fields, err)
	}
	return w
}

// onFamily returns the fields of a workload with one family.
func onFamily(family string, commands ...string) string {
	operations := "[{command: " + strings.Join(commands, "}, {command: ") + "}]"
	return `families: [{name: f, key: "k:{%d}", ` + family + "}], operations: " + operations
}

// afterPreload returns the fields of a workload with command lines.
func afterPreload(preload string, lines ...string) string {
	send := `[{command: "` + strings.Join(lines, `"}, {command: "`) + `"}]`
	return `preload: [{send: [{command: "` + preload + `"}]}], commands: {send: ` + send + "}"
}

func TestWhyUnsettled(t *testing.T) {
	const set, get, setEx = "SET {key} {value}", "GET {key}", "SET {key} {value} EX 60"
	const byTTL, byDEL = "TTL of 60", "deletes"
	deleting := onFamily("", "GET, weight: 8", "SET", "DEL")
	expiring := onFamily("ttl: 60s", "GET", "SET")
	replacing := `families: [{name: f, key: "k:%d"}], operations: [{command: GET}, {steps: [{command: DEL}, {command: SET}]}]`
	for name, c := range map[string]struct {
		fields string
		start  Start
		rate   float64
		want   string
	}{
		"no loss":              {onFamily("", "GET", "SET"), Start{}, 10, ""},
		"DEL":                  {deleting, Start{WarmupRequests: 14_900}, 10, byDEL},
		"three writes a key":   {deleting, Start{WarmupRequests: 15_100}, 10, ""},
		"DEL before SET":       {replacing, Start{}, 10, ""},
		"DEL without weight":   {onFamily("", "GET", "DEL, weight: 0"), Start{}, 10, ""},
		"family's TTL":         {expiring, Start{PreloadPerSec: 10, Warmup: 59 * time.Second}, 10, byTTL},
		"outlasted":            {expiring, Start{Warmup: time.Minute}, 10, ""},
		"four writes in a TTL": {expiring, Start{}, 134, byTTL},
		"five writes in a TTL": {expiring, Start{}, 167, ""},
		"unpopular keys":       {expiring + ", popularity: {kind: zipf}", Start{}, 167, byTTL},
		"only read":            {onFamily("ttl: 60s", "GET"), Start{}, 1e6, byTTL},
		"renewed by reads":     {onFamily("ttl: 60s", "GETEX"), Start{}, 1e6, ""},
		"hashes":               {onFamily("type: hash, ttl: 60s", "HGETALL", "HSET"), Start{}, 10, byTTL},
		"simulated":            {onFamily("", "GET", "SET, ttl: 60s"), Start{PreloadPerSec: 10}, 10, ""},
		"closed loop":          {onFamily("", "GET", "SET, ttl: 60s"), Start{}, 10, byTTL},
		"recent":               {onFamily("ttl: 60s", "GET, recent: 1", "SET"), Start{}, 10, ""},
		"declared":             {onFamily("ttl: 60s", "GET, misses: 0.1"), Start{}, 10, ""},
		"published":            {deleting + ", published: {misses: 5}", Start{}, 10, ""},
		"empty":                {deleting + ", start_empty: true", Start{}, 10, ""},
		"line with EX":         {afterPreload(set, get, setEx), Start{}, 10, byTTL},
		"rewritten line":       {afterPreload(setEx, get, setEx), Start{}, 1000, ""},
		"preload with EX":      {afterPreload(setEx, get), Start{}, 1000, byTTL},
		"line with UNLINK":     {afterPreload(set, get, "unlink {key}"), Start{}, 10, byDEL},
		"keys that none reads": {afterPreload(set, get, "SET lock:{n} 1 EX 60", "DEL lock:{n}"), Start{}, 10, ""},
	} {
		got := thousandKeys(t, c.fields, Options{}).WhyUnsettled(c.start, c.rate)
		if !strings.Contains(got, c.want) || (got == "") != (c.want == "") {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestStillPreloaded(t *testing.T) {
	daily := onFamily("", "GET", "SET, ttl: 1d")
	for name, c := range map[string]struct {
		fields   string
		was, now float64
		age      time.Duration
		want     bool
	}{
		"overwritten":         {daily, 1000, 10, time.Hour, true},
		"hashes":              {onFamily("type: hash", "HSET, ttl: 1d"), 1000, 10, time.Hour, true},
		"past the TTL":        {daily, 1000, 1000, 25 * time.Hour, false},
		"a few keys expired":  {daily, 0, 1000, 20 * time.Second, true},
		"more keys expired":   {daily, 0, 1000, 5 * time.Minute, false},
		"fewer at a new rate": {daily, 1000, 0.05, time.Second, false},
		"more at a new rate":  {daily, 0.05, 1000, time.Second, false},
		"short TTL of a SET":  {onFamily("ttl: 1d", "SET, ttl: 1s"), 1000, 1000, time.Second, false},
		"deleted":             {onFamily("", "DEL", "SET, ttl: 1d"), 1000, 1000, time.Second, false},
		"grown":               {onFamily("", "APPEND, ttl: 1d"), 1000, 1000, time.Second, false},
	} {
		w := thousandKeys(t, c.fields, Options{Keys: 10_000})
		if got := w.StillPreloaded(10*c.was, 10*c.now, c.age); got != c.want {
			t.Errorf("%s: got %t", name, got)
		}
	}
}

// A key is read every 200 s, so with fills it lives for 120 s of every 320.
func TestFillsDecideTheLivesOfAFamilyWithATTL(t *testing.T) {
	for fields, want := range map[string]float64{
		onFamily("ttl: 2m", "GET"):                     0.375,
		onFamily("ttl: 2m", "GET") + ", checked: true": 1,
		onFamily("ttl: 2m", "STRLEN", "SET"):           1,
		onFamily("ttl: 2m", "GET, recent: 1", "SET"):   1,
		onFamily("ttl: 2m, type: hash", "HGETALL"):     1,
	} {
		alive, left := preloadedLives(t, thousandKeys(t, fields, Options{FillMisses: true}), 5)
		if math.Abs(alive-want) > 0.04 || math.Abs(left-60) > 6 {
			t.Errorf("%s: %.3f of the keys live for %.0f s, want %.3f for 60 s", fields, alive, left, want)
		}
	}
}

func TestLiveKeysOfALargeFamilyComeFromASample(t *testing.T) {
	const step = 7
	const keys = step * lifeSamples
	got := thousandKeys(t, onFamily("", "SET, ttl: 10s"), Options{Keys: keys}).KeysAtStart(keys / 10)
	if want := keys * (1 - math.Exp(-1)); got%step != 0 || math.Abs(float64(got)-want) > 0.005*keys {
		t.Errorf("%d keys, want a multiple of %d near %.0f", got, step, want)
	}
}

func TestReadsHaveTheValuesOfThePreload(t *testing.T) {
	const large = `{value_size: "4000", send: [{command: "SET {key} {value}"}]}`
	const usual = `{send: [{command: "SET other:{n} {value}"}]}`
	const reads = `commands: {send: [{command: "GET {key}"}]}, preload: `
	for fields, want := range map[string]float64{
		reads + "[" + large + "]":                        4000,
		reads + "[" + large + ", " + usual + "]":         0,
		reads + "[" + large + "], start_empty: true":     0,
		afterPreload("SET {key} {value}", "GET {key}"):   100,
		afterPreload("SET {key} 1", "GET {key}"):         0,
		afterPreload("SET {key} 1", "SET {key} {value}"): 100,
		onFamily("", "GET"):                              100,
		onFamily("preload: false", "GET"):                0,
		onFamily("preload: false", "SET"):                100,
	} {
		if got := thousandKeys(t, fields, Options{}).ValueBytes(); got != want {
			t.Errorf("%s: %g bytes, want %g", fields, got, want)
		}
	}
}
