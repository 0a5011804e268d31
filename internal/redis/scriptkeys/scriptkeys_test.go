package scriptkeys

import (
	"strings"
	"testing"
)

// scripts maps scripts to "given", "extends" or a part of the doubt.
var scripts = map[string]string{
	`return 1`: "given",
	"#!lua\nreturn redis.call('incr', KEYS[1])":                       "given",
	`local k = KEYS[1]; redis.pcall('SET', k, ARGV[1])`:               "given",
	`local a, b = unpack(KEYS); server.call('RENAME', a, b)`:          "given",
	`for _, k in ipairs(KEYS) do redis.call('DEL', k) end`:            "given",
	`redis.call('DEL', unpack(KEYS))`:                                 "given",
	`redis.call('HSET', KEYS[1], unpack(ARGV))`:                       "given",
	`local rcall = redis.call; rcall('INCR', KEYS[1])`:                "given",
	`redis.call('TIME'); return redis.call('GET', 'theirs')`:          "given",
	`redis.call('ZUNIONSTORE', KEYS[1], 2, KEYS[2], 'theirs')`:        "given",
	`return redis.error_reply('no')`:                                  "given",
	`local k = KEYS[1] .. ':' .. ARGV[1]; redis.call('INCR', k)`:      "extends",
	`redis.call('DEL', 'theirs')`:                                     "gives DEL a key that is not from KEYS in line 1",
	`redis.call('SET', ARGV[1], 1)`:                                   "not from KEYS",
	`redis.call('SET', 'x:' .. KEYS[1], 1)`:                           "not from KEYS",
	`redis.call('RPOPLPUSH', KEYS[1], 'theirs')`:                      "not from KEYS",
	`redis.call('SORT', KEYS[1], 'STORE', 'theirs')`:                  "not from KEYS",
	`redis.call('MSET', KEYS[1], unpack(ARGV))`:                       "not from KEYS",
	`local k = KEYS[1]; if x then k = 'y' end; redis.call('DEL', k)`:  "not from KEYS",
	`local k = KEYS[1]; local function f(k) redis.call('DEL', k) end`: "not from KEYS",
	`for k in ipairs(KEYS) do redis.call('DEL', k) end`:               "not from KEYS",
	`local rcall = redis.call; rcall('DEL', 'theirs')`:                "not from KEYS",
	`redis['call']('DEL', 'theirs')`:                                  "not from KEYS",
	`KEYS[1] = 'theirs'; redis.call('DEL', KEYS[1])`:                  "changes KEYS",
	`table.insert(KEYS, 'theirs'); redis.call('DEL', unpack(KEYS))`:   "changes KEYS",
	`redis.call('FLUSHALL')`:                                          "calls FLUSHALL",
	`redis.call('SELECT', 1)`:                                         "calls SELECT",
	`redis.call('COPY', KEYS[1], KEYS[1], 'db', 1, 'REPLACE')`:        "calls COPY",
	`redis.call('FT.DROPINDEX', KEYS[1])`:                             "whose keys are not known",
	`redis.call(ARGV[1], KEYS[1])`:                                    "computes the name",
	`pcall(redis.call, 'DEL', 'theirs')`:                              "cannot be followed",
	`local r = redis; r.call('DEL', 'theirs')`:                        "cannot be followed",
	`local a = redis.call; local b = a; b('DEL', 'theirs')`:           "cannot be followed",
	`local t = {redis.call}`:                                          "cannot be followed",
	`return (`:                                                        "cannot be read",
}

func TestCheck(t *testing.T) {
	for source, want := range scripts {
		got := "given"
		if extends, err := Check(source); err != nil {
			got = "doubt: " + err.Error()
		} else if extends {
			got = "extends"
		}
		if !strings.Contains(got, want) {
			t.Errorf("%s: %s, want %s", source, got, want)
		}
	}
}

func FuzzCheck(f *testing.F) {
	for source := range scripts {
		f.Add(source)
	}
	f.Fuzz(func(t *testing.T, source string) {
		if _, err := Check("redis.call('DEL', 'theirs')\n" + source); err == nil {
			t.Error("no doubt about a script that deletes a key by its name")
		}
	})
}
