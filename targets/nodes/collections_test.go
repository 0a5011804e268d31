package nodes

import (
	"testing"

	"slotbench/internal/redis/redisclient"
)

func TestAPageStandsForTheWholeCollection(t *testing.T) {
	for kind, test := range map[string]struct {
		page      []any // two of ten elements
		wantBytes int64
	}{
		"hash": {[]any{"7", []any{"a", "123", "b", "456"}}, 40},
		"set":  {[]any{"7", []any{"123", "456"}}, 30},
		"list": {[]any{"123", "456"}, 30},
		"zset": {[]any{"123", "456"}, 110},
	} {
		c := &collection{measuredKey: &measuredKey{}, collectionType: collectionTypes[kind], elements: 10}
		c.kind = kind
		if more := c.addPage(redisclient.ReplyOf(test.page)); !more || c.content != test.wantBytes {
			t.Errorf("%s: %d bytes, and more is %v; want %d and true", kind, c.content, more, test.wantBytes)
		}
	}
}
