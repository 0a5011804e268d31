package traffic

import (
	"bytes"
	"strings"

	"slotbench/internal/base/unpack"
)

// The traces in text that libCacheSim reads name only objects. As in oracleGeneral, each
// row is a read, and its size is that of the object.

// The layouts of such traces without a header.
var (
	// objectLayout has the fields time,id,size and perhaps the next access.
	objectLayout = &Layout{least: 3, most: 4, time: 0, key: 1, keyBytes: noColumn, valueBytes: 2, op: noColumn, times: noColumn, ttl: noColumn}
	// keyLayout has one key a line.
	keyLayout = &Layout{least: 1, most: 1, time: noColumn, keyBytes: noColumn, valueBytes: noColumn, op: noColumn, times: noColumn, ttl: noColumn}
)

// objectHeader returns the layout for a header such as "# time, object, size" or
// "version,time,op,size,lbn", or nil. A column "key" or "id" is taken only if bare is set.
func objectHeader(line []byte, bare bool) *Layout {
	names := strings.Split(strings.ToLower(strings.TrimPrefix(string(line), "#")), ",")
	if len(names) > maxFields {
		return nil
	}
	l := *keyLayout
	l.key = noColumn
	for i, name := range names {
		switch strings.ReplaceAll(strings.Trim(name, " \"\r"), "-", "_") {
		case "time", "timestamp", "clock_time", "real_time":
			l.time = i
		case "object", "obj", "obj_id", "object_id", "lbn":
			l.key = i
		case "key", "id":
			if bare && l.key == noColumn {
				l.key = i
			}
		case "size", "obj_size", "object_size":
			l.valueBytes = i
		}
	}
	if l.key == noColumn {
		return nil
	}
	l.least = max(l.time, l.key, l.valueBytes) + 1
	l.most = len(names)
	return &l
}

// bareLayout returns the layout that all lines at the beginning of a trace have, or nil.
func bareLayout(head []byte) *Layout {
	lines := bytes.FieldsFunc(head, func(r rune) bool { return r == '\n' || r == '\r' })
	if len(lines) < 2 || unpack.ForeignName(head) != "" {
		return nil
	}
	objects, keys := true, true
	for _, line := range lines[:min(len(lines)-1, linesTried)] { // the last may be cut
		_, err := objectLayout.Parse(line)
		objects = objects && err == nil && bytes.Count(line, []byte{','}) < objectLayout.most
		keys = keys && !bytes.ContainsFunc(line, func(r rune) bool { return r <= ' ' || r == ',' })
	}
	switch {
	case objects:
		return objectLayout
	case keys:
		return keyLayout
	}
	return nil
}
