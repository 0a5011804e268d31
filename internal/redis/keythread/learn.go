package keythread

import (
	"cmp"
	"context"
	"strconv"
	"strings"

	"slotbench/internal/redis/redisclient"
	"slotbench/internal/redis/serverinfo"
)

// Learn tests the possible mappings of a server on a few keys of each thread. info is its INFO
// server. Learn sends INFO transaction, and one small SCAN for each thread. A command that the
// server refuses leaves more mappings possible, and is no error. The evidence is empty if the
// product does not divide its keys, or hides its threads.
func Learn(ctx context.Context, client redisclient.Client, info serverinfo.Info) (Evidence, error) {
	if !info.Traits().KeysByThread {
		return Evidence{}, nil
	}
	text, err := client.Do(ctx, "INFO", "transaction").Text()
	if err != nil && !redisclient.IsErrorReply(err) {
		return Evidence{}, err
	}
	fewest := serverinfo.Parse(text).Shards()
	most := min(cmp.Or(fewest, info.Threads()), Max)
	e := Among(fewest, most, Rules...)
	if info["redis_mode"] == "cluster" {
		e = Among(fewest, most, ByTag, BySlot)
	}
	var pages redisclient.Batch
	for thread := range most {
		pages.Add("SCAN", thread, "COUNT", 1)
	}
	if err := client.Send(ctx, pages); err != nil {
		return Evidence{}, err
	}
	for _, page := range pages {
		e.sawShortPage(page)
	}
	return e, nil
}

// sawShortPage tests the mappings on a reply to SCAN with COUNT 1, and returns its cursor, or 0
// after an error. Such a SCAN stops at the first thread on which it finds keys. The low bits of
// the cursor name that thread, or the next one if the other bits are 0.
func (e *Evidence) sawShortPage(page *redisclient.Reply) uint64 {
	next, keys, _ := page.Page()
	cursor, _ := strconv.ParseUint(next, 10, 64)
	if cursor == 0 {
		return 0
	}
	thread := int(cursor & Max)
	if cursor <= Max {
		thread--
	}
	for _, key := range keys {
		e.Saw([]byte(key), thread)
	}
	return cursor
}

// maxQuestions limits each kind of command that Settle sends. A SCAN that finds nothing ends
// after 50 ms, during which the server serves others, so Settle takes up to a second.
const maxQuestions = 20

// Settle tries to decide between the mappings that remain. Mostly these differ only for keys
// with hash tags. It asks DEBUG OBJECT about such keys among those given, and then looks for
// others with SCAN. After an error, the mappings remain.
func (e *Evidence) Settle(ctx context.Context, client redisclient.Client, keys []string) {
	asked := 0
	for _, key := range keys {
		if len(e.Possible) < 2 || e.Decides([]byte(key)) {
			continue
		}
		text, err := client.Do(ctx, "DEBUG", "OBJECT", key).Text()
		_, text, _ = strings.Cut(text, " shard:")
		digits, _, _ := strings.Cut(text, " ")
		if thread, err := strconv.Atoi(digits); err == nil {
			e.Saw([]byte(key), thread)
		}
		asked++
		if asked == maxQuestions || (err != nil && !redisclient.IsErrorReply(err)) {
			break
		}
	}
	cursor := uint64(0)
	for i := 0; i < maxQuestions && len(e.Possible) > 1; i++ {
		cursor = e.sawShortPage(client.Do(ctx, "SCAN", cursor, "COUNT", 1, "MATCH", "*{*}*"))
		if cursor == 0 {
			return
		}
	}
}
