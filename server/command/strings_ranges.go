package command

import "slotbench/server/store"

const errTooLong = "ERR string exceeds maximum allowed size (proto-max-bulk-len)"

func appendTo(c *Context) {
	key, suffix := c.Args[1], c.Args[2]
	value, found, ok := c.String(key)
	if !ok {
		return
	}
	length := len(value)
	if length+len(suffix) > store.MaxValueBytes {
		c.Error(errTooLong)
		return
	}
	if found {
		copy(c.TableOf(key).Resize(key, length+len(suffix), store.Changed)[length:], suffix)
	} else {
		c.put(key, suffix, 0)
	}
	c.Int(int64(length + len(suffix)))
}

func getRange(c *Context) {
	start, end, ok := c.IntArgs(2)
	if !ok {
		return
	}
	value, _, ok := c.String(c.Args[1])
	if !ok {
		return
	}
	c.Bulk(slice(value, start, end))
}

// slice returns the bytes from position start to position end, including both.
// Negative positions count from the end.
func slice(value []byte, start, end int64) []byte {
	if start < 0 && end < 0 && start > end {
		return nil
	}
	first, last := textRange(start, end, int64(len(value)))
	if first > last {
		return nil
	}
	return value[first : last+1]
}

func setRange(c *Context) {
	offset, ok := c.intBetween(2, 0, noLimit, "ERR offset is out of range")
	if !ok {
		return
	}
	key, part := c.Args[1], c.Args[3]
	value, _, ok := c.String(key)
	if !ok {
		return
	}
	if len(part) == 0 {
		c.Int(int64(len(value)))
		return
	}
	if offset > store.MaxValueBytes || int(offset)+len(part) > store.MaxValueBytes {
		c.Error(errTooLong)
		return
	}
	length := max(len(value), int(offset)+len(part))
	copy(c.TableOf(key).Resize(key, length, store.Changed)[offset:], part)
	c.Int(int64(length))
}
