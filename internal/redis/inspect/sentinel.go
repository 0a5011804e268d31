package inspect

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"strconv"

	"slotbench/internal/redis/endpoint"
	"slotbench/internal/redis/redisclient"
	"slotbench/internal/redis/slot"
)

// PrimaryOf asks the Sentinels of a URL for the primary, one after the other until one knows it.
func PrimaryOf(ctx context.Context, u endpoint.URL, config *tls.Config, login endpoint.Credentials) (slot.Node, error) {
	sentinels, err := u.Sentinels()
	if err != nil {
		return slot.Node{}, err
	}
	logins := login.SentinelLogins(sentinels, u.Connection(config))
	var errs []error
	for _, host := range u.Hosts {
		primary, err := askSentinel(ctx, host.Addr(), logins, sentinels.Master)
		if err == nil {
			return primary, nil
		}
		errs = append(errs, fmt.Errorf("sentinel %s: primary %q: %w", host.Addr(), sentinels.Master, err))
	}
	return slot.Node{}, errors.Join(errs...)
}

func askSentinel(ctx context.Context, addr string, logins []endpoint.Connection, master string) (slot.Node, error) {
	config := logins[0].TLSFor(addr)
	if config != nil {
		if err := endpoint.CheckTLS(ctx, addr, config, endpoint.HandshakeTimeout); err != nil {
			return slot.Node{}, err
		}
	}
	sentinel := NewSentinel(addr, logins)
	defer sentinel.Close()
	answer, err := sentinel.do(ctx, []any{"SENTINEL", "GET-MASTER-ADDR-BY-NAME", master})
	switch {
	case err == nil:
		return ParseSentinelAddr(answer)
	case config == nil && !redisclient.IsErrorReply(err):
		err = endpoint.ExplainTLS(ctx, addr, err)
	}
	return slot.Node{}, err
}

// errWhichPrimary is the error for a Sentinel's plain URL that does not lead to one primary.
var errWhichPrimary = errors.New("name the primary, as in redis+sentinel://HOST:PORT/NAME")

// keyHolder returns the address of a server, or that of its only primary if it is a Sentinel.
func keyHolder(ctx context.Context, client redisclient.Client) (slot.Node, error) {
	info, _ := Over(client).Info(ctx, "sentinel")
	switch count := info.Int("sentinel_masters"); count {
	case -1:
		return slot.NodeAt(client.Options().Addr), nil
	case 1:
		options := client.Options()
		return askSentinel(ctx, options.Addr, []endpoint.Connection{options.Connection}, info.Subfields("master0")["name"])
	default:
		return slot.Node{}, fmt.Errorf("this is a Sentinel of %d primaries: %w", count, errWhichPrimary)
	}
}

// ParseSentinelAddr parses a Sentinel's reply of the form [host, port].
func ParseSentinelAddr(answer any) (slot.Node, error) {
	if answer == nil {
		return slot.Node{}, errors.New("it knows no such name")
	}
	pair, _ := answer.([]any)
	if len(pair) != 2 {
		return slot.Node{}, errors.New("the reply is not an address")
	}
	port, err := strconv.ParseUint(fmt.Sprint(pair[1]), 10, 16)
	if err != nil || port == 0 {
		return slot.Node{}, fmt.Errorf("the reply is not an address: port %q", fmt.Sprint(pair[1]))
	}
	return slot.Node{Host: fmt.Sprint(pair[0]), Port: int(port)}, nil
}
