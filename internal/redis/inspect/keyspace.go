package inspect

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"slotbench/internal/base/await"
	"slotbench/internal/base/known"
	"slotbench/internal/redis/keyspace"
	"slotbench/internal/redis/redisclient"
	"slotbench/internal/redis/serverinfo"
)

// The limits for asking a server.
const (
	replyTimeout = 10 * time.Second
	pageKeys     = 1000   // COUNT of one SCAN
	maxCounted   = 20_000 // keys that SCAN counts in one database; beyond them, "at least" must do
	maxPages     = 10_000 // pages of one SCAN, which may be empty
	maxSelected  = 1024   // databases that are tried with SELECT
)

// Keyspace finds out what the server of a client holds. The client must use database
// 0, and stays there.
//
// No single command answers this everywhere. Serverless caches have no keyspace
// section in INFO, an ACL may forbid any command, and Kvrocks says keys=0 in INFO and
// DBSIZE until somebody makes it count. So Keyspace asks INFO, DBSIZE, SCAN and
// RANDOMKEY in turn. It believes a count above zero at once, but tries to find a key
// before it believes a zero. What it cannot find out is unknown, never empty.
func Keyspace(ctx context.Context, client redisclient.Client) keyspace.Keyspace {
	text, err := ask(ctx, client, "INFO").Text()
	if err != nil && !redisclient.IsErrorReply(err) {
		return keyspace.Unknown(fmt.Errorf("INFO: %w", err))
	}
	info := serverinfo.Parse(text)
	byDB, unlisted := info.ByDatabase("keys")
	if err != nil {
		unlisted = fmt.Errorf("INFO: %w", err)
	}
	inFirst, hasLine := byDB[0]
	suspectZero := hasLine && inFirst == 0 && !info.Traits().ListsEmptyDatabases
	doubted := info.CountsKeysOnDemand() || suspectZero

	counted, err := countKeys(ctx, client, known.Of(inFirst, unlisted), doubted)
	first := known.Of(counted, err)
	if unlisted == nil && counted.Keys > 0 && !hasLine {
		unlisted = errors.New("its INFO leaves out a database that holds keys")
	}
	if unlisted != nil {
		others, err := selectEach(ctx, client, doubted)
		if err != nil {
			err = fmt.Errorf("%w; %w", unlisted, err)
		}
		return keyspace.Of(first, known.Of(others, err))
	}
	others := map[int]keyspace.Count{}
	for db, keys := range byDB {
		if db != 0 && keys > 0 {
			others[db] = keyspace.Count{Keys: keys, More: info.CountsKeysOnDemand()}
		}
	}
	return keyspace.Of(first, known.Is(others))
}

// countKeys counts the keys of the database that a connection uses. inInfo is
// the number that INFO gave. If doubted, neither it nor DBSIZE is believed.
func countKeys(ctx context.Context, to redisclient.Client, inInfo known.Value[int64], doubted bool) (keyspace.Count, error) {
	keys, uncounted := inInfo.Get()
	if doubted {
		keys = 0
		uncounted = serverinfo.ErrOldCounts
	}
	if keys == 0 && !doubted {
		size, err := ask(ctx, to, "DBSIZE").Int64()
		switch {
		case err == nil && size >= 0:
			keys = size
			uncounted = nil
		case err != nil && !redisclient.IsErrorReply(err):
			return keyspace.Count{}, fmt.Errorf("DBSIZE: %w", err)
		case uncounted != nil:
			uncounted = fmt.Errorf("%w; DBSIZE: %v", uncounted, err)
		}
	}
	if keys > 0 {
		return keyspace.Count{Keys: keys}, nil
	}

	seen := map[string]bool{} // SCAN may return a key twice
	unscanned := peek(ctx, to, func(key string) bool {
		seen[key] = true
		return len(seen) <= maxCounted
	})
	if unscanned == nil || len(seen) > 0 {
		return keyspace.Count{Keys: int64(len(seen)), More: unscanned != nil || len(seen) > maxCounted}, nil
	}
	switch err := ask(ctx, to, "RANDOMKEY").Err(); {
	case err == nil:
		return keyspace.Count{Keys: 1, More: true}, nil
	case errors.Is(err, redisclient.ErrNil):
		return keyspace.Count{}, nil
	case !redisclient.IsErrorReply(err):
		return keyspace.Count{}, fmt.Errorf("RANDOMKEY: %w", err)
	case uncounted != nil:
		return keyspace.Count{}, fmt.Errorf("%w; %w", uncounted, unscanned)
	}
	return keyspace.Count{}, nil // the server counted none, and nothing speaks against it
}

// selectEach counts the keys of each database after 0, until the server says
// that there is no further one. It uses a connection of its own, so that none of
// the client's is left in another database.
func selectEach(ctx context.Context, like redisclient.Client, doubted bool) (map[int]keyspace.Count, error) {
	options := like.Options()
	options.Pinned = true
	conn := redisclient.New(options)
	defer conn.Close()
	others := map[int]keyspace.Count{}
	for db := 1; db <= maxSelected; db++ {
		if err := ask(ctx, conn, "SELECT", db).Err(); IsLastDatabase(err) {
			return others, nil
		} else if err != nil {
			return nil, fmt.Errorf("SELECT: %w", err)
		}
		c, err := countKeys(ctx, conn, known.Not[int64](fmt.Errorf("database %d", db)), doubted)
		if err != nil {
			return nil, err
		}
		if c.Keys > 0 {
			others[db] = c
		}
	}
	return nil, fmt.Errorf("it has more than %d databases", maxSelected)
}

// IsLastDatabase reports whether an answer to SELECT says that the database does
// not exist. A refusal of the user, or of a command that may only be renamed,
// does not say that.
func IsLastDatabase(err error) bool {
	if !redisclient.IsErrorReply(err) {
		return false
	}
	return slices.ContainsFunc([]string{"out of range", "cluster mode", "invalid db index", "only 0th"},
		func(words string) bool { return strings.Contains(strings.ToLower(err.Error()), words) })
}

// peek calls visit with the first keys, until it returns false. An empty page is not
// the end. A walk over all keys belongs in package walk.
func peek(ctx context.Context, to redisclient.Client, visit func(key string) bool) error {
	cursor := "0"
	for range maxPages {
		next, keys, err := ask(ctx, to, "SCAN", cursor, "COUNT", pageKeys).Page()
		if err != nil {
			return fmt.Errorf("SCAN: %w", err)
		}
		for _, key := range keys {
			if !visit(key) {
				return nil
			}
		}
		if cursor = next; cursor == "0" {
			return nil
		}
	}
	return fmt.Errorf("SCAN has not ended after %d pages", maxPages)
}

// ask sends a command, and waits for its reply for a limited time.
func ask(ctx context.Context, to redisclient.Client, args ...any) *redisclient.Reply {
	ctx, cancel := context.WithTimeout(ctx, await.Limit(ctx, replyTimeout))
	defer cancel()
	return to.Do(ctx, args...)
}
