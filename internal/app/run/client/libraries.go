package client

import (
	"encoding/json"
	"errors"
	"strings"

	"slotbench/internal/app"
	"slotbench/internal/load/request"
	"slotbench/internal/redis/slot"
	"slotbench/targets"
	"slotbench/targets/goredis"
)

// refusedOptions holds the options with which a library would use other keys than
// those that loadgen preloads, checks and removes.
var refusedOptions = map[string]string{
	"db":         onlyDatabaseZero,
	"database":   onlyDatabaseZero,
	"databaseId": onlyDatabaseZero,
	"keyPrefix":  "loadgen makes the keys itself: use --key-prefix",
}

const onlyDatabaseZero = "these drivers use only database 0; wire and go-redis take another from the URL"

// LibraryOptions returns the options for the client library. If a value is not
// valid JSON, it is taken as a string. A dotted name sets a nested option.
func (o *Options) LibraryOptions() (map[string]any, error) {
	all := map[string]any{}
	for _, text := range o.Args {
		name, value, ok := strings.Cut(text, "=")
		if !ok || name == "" {
			return nil, app.Usagef("--driver-option %q: want NAME=VALUE", text)
		}
		if why := refusedOptions[name]; why != "" && value != "0" && value != "" {
			return nil, app.Usagef("--driver-option %s: %s", text, why)
		}
		var parsed any = value
		if json.Unmarshal([]byte(value), &parsed) != nil {
			parsed = value
		}
		into := all
		path := strings.Split(name, ".")
		for _, part := range path[:len(path)-1] {
			inner, ok := into[part].(map[string]any)
			if !ok {
				inner = map[string]any{}
				into[part] = inner
			}
			into = inner
		}
		into[path[len(path)-1]] = parsed
	}
	return all, nil
}

// OpenGoRedis returns a driver that sends the load through go-redis.
func OpenGoRedis(access targets.Access, t *slot.Topology, o goredis.Options) (request.Driver, error) {
	driver, err := goredis.New(access, t, o)
	if _, refused := errors.AsType[*goredis.OptionError](err); refused {
		return nil, app.Usage(err)
	}
	if err != nil {
		return nil, err
	}
	return driver, nil
}
