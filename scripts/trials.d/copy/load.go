package copy

import (
	"context"
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/resp"
	"slotbench/scripts/trials.d/trial"
)

// The size of the load. Each writer changes keys of a single slot, so that it
// can also send transactions, scripts and multi-key commands.
const (
	copyWriters    = 8
	keysPerType    = 100  // keys of each type, for each writer
	copyPlain      = 1500 // keys that the load does not change
	pipelineLength = 20   // commands in a pipeline
	copyPause      = 5 * time.Millisecond
)

// copyFill writes the keys that the load does not change.
func copyFill(s *trial.System) error {
	text := strings.Repeat("plain ", 500)
	for i := range copyPlain {
		key := "plain:" + strconv.Itoa(i)
		command := []string{"SET", key, text + key}
		if i%2 == 0 {
			command = append(command, "PXAT", strconv.FormatInt(4e12+int64(i), 10))
		}
		s.Ask(command...)
	}
	return s.Err()
}

// copyWrite sends random commands for the keys of one writer until ctx ends,
// and counts them in writes. If streams is set, it writes to streams too.
func copyWrite(ctx context.Context, s *trial.System, seed uint64, streams bool, writes *atomic.Int64) error {
	tag := "w" + strconv.FormatUint(seed, 10)
	owner, err := s.Owner(ctx, "{"+tag+"}")
	if err != nil {
		return err
	}
	c, err := resp.Dial(owner)
	if err != nil {
		return err
	}
	defer c.Close()
	commands, random := peer.NewLoad(seed, keysPerType, tag), rand.New(rand.NewPCG(seed, 1))
	for ctx.Err() == nil && c.Err == nil {
		var pipeline [][]string
		for len(pipeline) < pipelineLength {
			pipeline = append(pipeline, commands.Next()...)
		}
		if streams {
			pipeline = append(pipeline, streamCommands(random, tag)...)
		}
		c.Send(pipeline...)
		writes.Add(int64(len(pipeline)))
		time.Sleep(copyPause)
	}
	return c.Err
}

// streamCommands returns commands that change a stream, or the position of its
// consumer group.
func streamCommands(random *rand.Rand, tag string) [][]string {
	key := fmt.Sprintf("x{%s}%d", tag, random.IntN(20))
	switch random.IntN(8) {
	case 0:
		return [][]string{{"XTRIM", key, "MAXLEN", "50"}}
	case 1:
		return [][]string{{"XGROUP", "CREATE", key, "readers", "0", "MKSTREAM"}}
	case 2:
		return [][]string{{"XREADGROUP", "GROUP", "readers", "one", "COUNT", "3", "STREAMS", key, ">"}}
	case 3:
		return [][]string{{"DEL", key}}
	}
	return [][]string{{"XADD", key, "*", "field", strconv.Itoa(random.IntN(1000))}}
}
