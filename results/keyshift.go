package results

import (
	"slices"

	"slotbench/internal/redis/slot"
)

// KeyShift returns what a run's prefix did to the slots of its keys. Equal values put equal
// keys into the same slot, and 0 leaves them where they were.
func (c *Config) KeyShift() uint16 {
	families, _ := c.Workload["families"].([]any)
	if len(families) > 0 && !slices.ContainsFunc(families, lacksTag) {
		return 0
	}
	return slot.CRC16([]byte(c.KeyPrefix))
}

// lacksTag reports whether the keys of a recorded workload's family have no hash tag.
func lacksTag(family any) bool {
	fields, _ := family.(map[string]any)
	key, _ := fields["key"].(string)
	_, tagged := slot.Tag([]byte(key))
	return !tagged
}
