package results

import (
	"strings"

	"slotbench/internal/redis/product"
)

// ProductText returns a stored product with its version, such as "redis 7.0.15", for a
// table or a title. It names the reference server without its version, which is that
// of the Redis that it imitates.
func ProductText(text string) string {
	if words := strings.Fields(text); len(words) == 2 && words[0] == product.Reference {
		return product.ReferenceLabel
	}
	return strings.TrimSpace(text)
}
