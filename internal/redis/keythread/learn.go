package keythread

import (
	"context"
	"strconv"
	"strings"

	"slotbench/internal/redis/redisclient"
	"slotbench/internal/redis/serverinfo"
)

// Learn tests the possible mappings of a server on a few keys of each thread. It sends DEBUG
// SHARDS, and one small SCAN for each thread. A command that the server refuses leaves more
// mappings possible, and is no error. A product that does not divide its keys has none.
func Learn(ctx context.Context, client redisclient.Client, info serverinfo.Info) (Evidence, error) {
	fewest, most := 1, min(info.Threads(), Max)
	if most == 0 {
		return Evidence{}, nil
	}
	text, err := client.Do(ctx, "DEBUG", "SHARDS").Text()
	if err != nil && !redisclient.IsErrorReply(err) {
		return Evidence{}, err
	}
	if n, _ := strconv.Atoi(strings.TrimSpace(serverinfo.Parse(text)["num_shards"])); n > 0 && n <= most {
		fewest = n
		most = n
	}
	// In emulated cluster mode, some versions call themselves standalone.
	e := Among(fewest, most, ByKey, ByTag, BySlot)
	if info["redis_mode"] == "cluster" || info["cluster_enabled"] == "1" {
		e = Among(fewest, most, ByTag, BySlot)
	}
	var pages redisclient.Batch
	for thread := range most {
		pages.Add("SCAN", thread, "COUNT", 1)
	}
	if err := client.Send(ctx, pages); err != nil {
		return Evidence{}, err
	}
	for thread, page := range pages {
		next, keys, _ := page.Page()
		if _, ok := OfPage(strconv.Itoa(thread), next); ok {
			for _, key := range keys {
				e.Saw([]byte(key), thread)
			}
		}
	}
	return e, nil
}

// OfPage returns the thread of the keys that SCAN has returned between two cursors. SCAN visits
// one thread after the other, and the low bits of a cursor name the thread. OfPage returns false
// if the page may span several.
func OfPage(cursor, next string) (thread int, ok bool) {
	from, err := strconv.ParseUint(cursor, 10, 64)
	to, _ := strconv.ParseUint(next, 10, 64)
	return int(from & Max), err == nil && to != 0 && from&Max == to&Max
}
