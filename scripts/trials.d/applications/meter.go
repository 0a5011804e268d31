package applications

import (
	"context"
	"strings"
	"time"

	"slotbench/internal/base/await"
	"slotbench/internal/load/traffic"
	"slotbench/internal/redis/resp"
	"slotbench/internal/redis/serverinfo"
)

// calls holds a number of calls for each command.
type calls map[string]float64

// add adds the calls in a reply to INFO, or subtracts them.
func (c calls) add(info serverinfo.Info, sign float64) {
	for field := range info {
		if name, is := strings.CutPrefix(field, "cmdstat_"); is {
			c[name] += sign * float64(info.Subfields(field).Int("calls"))
		}
	}
}

// meter returns the commands and bytes that a server counts for a replay, until ctx ends. loadgen
// also restores, watches and removes, so only those short periods count in which it does not.
func meter(ctx context.Context, addr string, recorded calls) (sum traffic.Cost, err error) {
	conn, err := resp.Dial(addr)
	if err != nil {
		return sum, err
	}
	defer conn.Close()
	question := []string{"INFO", "stats", "commandstats"}
	var last string
	wasClean := false // the replies to a period's last commands are sent in the next
	for await.Pause(ctx, 50*time.Millisecond) == nil {
		replies, err := conn.Exchange(question)
		if err != nil {
			return sum, err
		}
		before := serverinfo.Parse(last)
		after := serverinfo.Parse(replies[0].Text)
		grown := func(field string) int64 { return after.Int(field) - before.Int(field) }
		ran := calls{}
		ran.add(before, -1)
		ran.add(after, 1)
		commands := grown("total_commands_processed") - 1
		clean := last != "" && onlyReplayed(ran, recorded, commands)
		if clean && wasClean {
			sum.Commands += commands
			sum.BytesIn += grown("total_net_input_bytes") - int64(len(resp.AppendCommand(nil, question...)))
			sum.BytesOut += grown("total_net_output_bytes") - int64(len(resp.AppendBulk(nil, []byte(last))))
		}
		last, wasClean = replies[0].Text, clean
	}
	return sum, nil
}

// onlyReplayed reports whether a period has nothing but recorded traffic and the meter's INFO.
func onlyReplayed(ran, recorded calls, commands int64) bool {
	for name, n := range ran {
		if n != 0 && recorded[name] == 0 && name != "multi" && name != "exec" { // these stand for an unknown script
			return false
		}
	}
	return ran["info"] == 1 && 2*ran["del"] < float64(commands)
}
