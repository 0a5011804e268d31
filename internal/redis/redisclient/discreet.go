package redisclient

import (
	"fmt"

	"slotbench/internal/redis/discreet"
)

// WithoutReply returns the error of a user's command as it may be shown and stored. A server's reply
// may repeat the command's arguments, so only its kind remains. Other errors, and nil, stay as they are.
func WithoutReply(err error) error {
	if reply, isReply := ErrorReply(err); isReply {
		return fmt.Errorf("the server replied %s; redis-cli would show the rest, which may hold secrets", discreet.ErrorReply(reply))
	}
	return err
}
