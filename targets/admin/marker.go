package admin

import (
	"context"
	"crypto/rand"
	"errors"
	"strings"

	"slotbench/internal/base/known"
	"slotbench/internal/redis/redisclient"
	"slotbench/targets"
)

// ShareKeys reports whether two targets lead to the same keys, as a server and a proxy before
// it do. Addresses and ids cannot show that. So ShareKeys writes a marker key under prefix
// through the first, looks for it through the second, and deletes it. The marker looks like
// the lock of a run, and expires like one.
func ShareKeys(ctx context.Context, first, second targets.Access, prefix string) known.Value[bool] {
	key := PrefixLock(prefix + strings.ToLower(rand.Text()) + ":").Key
	writer := connect(first)
	defer writer.Close()
	reader := connect(second)
	defer reader.Close()
	if err := writer.Do(ctx, "SET", key, "marker", "PX", lockTTL.Milliseconds()).Err(); err != nil {
		return known.Not[bool](err)
	}
	err := reader.Do(ctx, "GET", key).Err()
	// STRLEN is never nil, unless the nil comes from something that has asked no server.
	if errors.Is(err, redisclient.ErrNil) && errors.Is(reader.Do(ctx, "STRLEN", key).Err(), redisclient.ErrNil) {
		err = errors.New("every command gets a nil reply")
	}
	if ctx := context.WithoutCancel(ctx); writer.Do(ctx, "DEL", key).Err() != nil {
		writer.Do(ctx, "UNLINK", key) // the ACL may allow only one of the two
	}
	if errors.Is(err, redisclient.ErrNil) {
		return known.Is(false)
	}
	return known.Of(true, err)
}
