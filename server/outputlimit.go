package server

import (
	"errors"
	"fmt"
	"strconv"
	"strings"

	"slotbench/server/internal/command"
)

// OutputLimit limits the replies queued for a client. The client is
// disconnected when its queued replies exceed HardBytes, or when they exceed
// SoftBytes for SoftSeconds. 0 means no limit.
type OutputLimit struct {
	HardBytes, SoftBytes int64
	SoftSeconds          int64
}

// below reports whether so many queued bytes exceed the hard or the soft limit.
func (o OutputLimit) below(bytes int64) bool {
	return (o.HardBytes > 0 && o.HardBytes < bytes) || (o.SoftBytes > 0 && o.SoftBytes < bytes)
}

// outputLimits maps the name of each client class to its limit in c. The
// replica class has two names.
func (c *Config) outputLimits() map[string]*OutputLimit {
	return map[string]*OutputLimit{"normal": &c.Output, "replica": &c.ReplicaOutput, "slave": &c.ReplicaOutput, "pubsub": &c.PubsubOutput}
}

func getOutput(c *Config) string {
	var words []string
	for _, class := range []string{"normal", "slave", "pubsub"} { // CONFIG GET shows the old name for replicas, as in Redis
		limit := c.outputLimits()[class]
		words = append(words, fmt.Sprintf("%s %d %d %d", class, limit.HardBytes, limit.SoftBytes, limit.SoftSeconds))
	}
	return strings.Join(words, " ")
}

// setOutput changes the limits of the classes that the value names.
func setOutput(c *Config, v string) error {
	words := strings.Fields(v)
	if len(words) == 0 || len(words)%4 != 0 {
		return errors.New("wrong number of arguments in buffer limit configuration, want CLASS HARD SOFT SECONDS")
	}
	for ; len(words) > 0; words = words[4:] {
		limit, err := parseOutput(words[1:4])
		if err != nil {
			return err
		}
		field := c.outputLimits()[strings.ToLower(words[0])]
		if field == nil {
			return errors.New("invalid client class specified in buffer limit configuration: there are normal, replica and pubsub")
		}
		*field = limit
	}
	return nil
}

func parseOutput(words []string) (OutputLimit, error) {
	hard, errHard := command.ParseBytes(words[0])
	soft, errSoft := command.ParseBytes(words[1])
	seconds, errSeconds := strconv.ParseInt(words[2], 10, 32)
	if err := errors.Join(errHard, errSoft, errSeconds); err != nil || seconds < 0 {
		return OutputLimit{}, errors.New("error in hard, soft or soft_seconds setting in buffer limit configuration")
	}
	return OutputLimit{hard, soft, seconds}, nil
}
