package pairs

import (
	"fmt"

	"slotbench/internal/redis/resp"
)

// counter is a key that one client increments. Every reply shows whether an
// earlier increment was lost or duplicated.
type counter struct {
	key       string
	value     int64 // as last seen
	uncertain int64 // increments since then that may have taken effect
}

// incremented records the outcome of an increment. It returns err, or an error
// if the reply is impossible.
func (k *counter) incremented(reply resp.Value, err error) error {
	if err != nil {
		k.uncertain++
		return err
	}
	value, ok := reply.Int()
	if !ok {
		return fmt.Errorf("an increment of %s has returned %q", k.key, reply.Text)
	}
	k.value++
	return k.saw(value)
}

// saw checks and records the counter's value.
func (k *counter) saw(value int64) error {
	switch {
	case value < k.value:
		return fmt.Errorf("lost writes: %s is %d after %d confirmed increments", k.key, value, k.value)
	case value > k.value+k.uncertain:
		return fmt.Errorf("duplicated writes: %s is %d after at most %d increments", k.key, value, k.value+k.uncertain)
	}
	k.value = value
	k.uncertain = 0
	return nil
}
