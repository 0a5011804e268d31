package redis

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"syscall"

	"slotbench/internal/redis/clusternodes"
	"slotbench/internal/redis/endpoint"
	"slotbench/internal/redis/inspect"
	"slotbench/internal/redis/redisclient"
	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/redis/slot"
	"slotbench/targets/nodes"
)

// frontWithoutInfo finds out why a server has not answered INFO. It returns a Front
// if the server takes requests but has no such command for this user. Otherwise it returns the
// error that explains the failure best.
func frontWithoutInfo(ctx context.Context, login endpoint.Connection, node slot.Node, failure error) (*nodes.Front, error) {
	if redisclient.HasCode(failure, "NOPERM") {
		return frontOfUser(ctx, login, node), nil
	}
	if nodes.IsErrorReply(failure) {
		text := strings.ToLower(failure.Error())
		if strings.Contains(text, "unknown command 'info") || strings.Contains(text, "unknown command `info") ||
			strings.Contains(text, "unsupported command") {
			return &nodes.Front{Product: "unknown server", Why: "has no INFO, as some proxies have none"}, nil
		}
		return nil, failure
	}
	if !errors.Is(failure, io.EOF) && !errors.Is(failure, syscall.ECONNRESET) {
		return nil, failure
	}
	switch keysOnly, refusal := endpoint.PassesKeysOnly(ctx, login, node.Addr()); {
	case refusal != nil:
		return nil, fmt.Errorf("node %s: %w", node.Addr(), refusal)
	case keysOnly:
		return &nodes.Front{Product: "proxy", Why: "is " + endpoint.KeysOnlyText, KeysOnly: true}, nil
	}
	return nil, failure
}

// frontOfUser returns the Front of a server that forbids INFO to the user.
func frontOfUser(ctx context.Context, login endpoint.Connection, node slot.Node) *nodes.Front {
	user := cmp.Or(login.Username, "default")
	front := &nodes.Front{Product: "unknown server", Denied: true}
	front.Why = fmt.Sprintf("forbids INFO to user %s (to allow it: ACL SETUSER %[1]s +info)", user)
	client := redisclient.New(redisclient.Options{Connection: login, Addr: node.Addr()})
	defer client.Close()
	if hello, err := inspect.Over(client).Hello(ctx); err == nil {
		front.Product, front.Version = hello.Product()
	}
	return front
}

// frontOfShards returns a Front if several primaries with slots are reached at the
// same address, and otherwise nil. info is the INFO of the address in the URL.
func frontOfShards(view clusternodes.View, reach func(string) string, info serverinfo.Info) *nodes.Front {
	shards := map[string]int{}
	for _, primary := range view.Primaries {
		if len(primary.Owned) > 0 {
			shards[reach(primary.Addr())]++
		}
	}
	for _, primary := range view.Primaries {
		if addr := reach(primary.Addr()); shards[addr] > 1 {
			why := fmt.Sprintf("has %d shards behind the one address %s, whose INFO may be that of any or all", shards[addr], addr)
			front := &nodes.Front{Why: why}
			front.Product, front.Version = info.Product()
			return front
		}
	}
	return nil
}
