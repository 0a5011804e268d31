package tap

import (
	"fmt"
	"math"
	"time"

	"slotbench/internal/load/traffic"
	"slotbench/internal/redis/impact"
	"slotbench/internal/redis/resp"
	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/text/human"
)

// Share is what a Monitor has added to a server's counters.
type Share struct {
	traffic.Cost
	Calls map[string]uint64 // by the name of the command, such as "CLIENT LIST"
}

// sent counts and returns the bytes of one write.
func (s *Share) sent(frames []byte) []byte {
	s.BytesIn += int64(len(frames))
	s.SocketReads++
	return frames
}

// receive reads and counts the reply to a command.
func (s *Share) receive(in *lineReader, command []string) (resp.Value, error) {
	reply, size, err := in.reply()
	s.BytesOut += int64(size)
	if err != nil || reply.Err() != nil {
		s.Errors++
		return reply, err
	}
	name := command[0]
	if name == "CLIENT" {
		name += " " + command[1]
	}
	s.Commands++
	s.Calls[name]++
	return reply, nil
}

func (s *Share) add(more Share) {
	s.Commands += more.Commands
	s.Errors += more.Errors
	s.BytesIn += more.BytesIn
	s.BytesOut += more.BytesOut
	s.SocketReads += more.SocketReads
	for name, calls := range more.Calls {
		s.Calls[name] += calls
	}
}

// Activity is what a server did for its other clients. It is zero if the server does not tell.
type Activity struct {
	Seconds        float64
	CommandsPerSec float64
	BytesInPerSec  float64
	CPU            float64 // in cores; 0 if unknown
}

// activityBetween compares two INFO, between which some commands were our own.
func activityBetween(before, after serverinfo.Info, interval time.Duration, own int64) Activity {
	const commands = "total_commands_processed"
	if before.Int(commands) < 0 || after.Int(commands) < before.Int(commands) {
		return Activity{}
	}
	seconds := interval.Seconds()
	return Activity{
		Seconds:        seconds,
		CommandsPerSec: float64(max(0, after.Int(commands)-before.Int(commands)-own)) / seconds,
		BytesInPerSec:  float64(max(0, after.Int("total_net_input_bytes")-before.Int("total_net_input_bytes"))) / seconds,
		CPU:            max(0, after.CPU()-before.CPU()).Seconds() / seconds,
	}
}

// logBytesPerSec returns about the most that MONITOR would send.
func (a Activity) logBytesPerSec() float64 {
	const escaped = 3 // 63 % of all bytes take four characters
	return escaped * a.BytesInPerSec
}

// String returns the rate and the CPU use.
func (a Activity) String() string {
	text := human.Count(int64(math.Round(a.CommandsPerSec))) + " commands/s"
	if a.CPU > 0 {
		text += " at " + human.Percent(a.CPU) + " CPU"
	}
	return text
}

const (
	saturatedCPU = 0.9  // of the core that runs the commands
	idleCPU      = 0.25 // a server below this limits nobody, even on a shared core
	notableDrop  = 0.8  // a ratio; chance does not reach it with minCommands
	minCommands  = 200
)

// slowdown says that MONITOR has saturated a server, or returns "". If an application merely
// sends less, the CPU use falls with the rate.
func slowdown(addr string, usual, during Activity) string {
	if during.Seconds < impact.Baseline.Seconds()/2 { // the kernel counts CPU time in steps of up to 10 ms
		return ""
	}
	fell := usual.CommandsPerSec*usual.Seconds >= minCommands && during.CommandsPerSec < notableDrop*usual.CommandsPerSec
	worked := during.CPU == 0 || during.CPU >= max(idleCPU, notableDrop*usual.CPU)
	saturated := during.CPU >= saturatedCPU && usual.CPU < notableDrop*saturatedCPU
	if !saturated && !(fell && worked) {
		return ""
	}
	return fmt.Sprintf("MONITOR seems to saturate %s: it ran %s before, and %s with MONITOR", addr, usual, during)
}
