package ranking

import (
	"strconv"
	"time"
	"unicode/utf8"

	"slotbench/internal/keys/inventory"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/redis/slot"
)

// Row is the output for a key. Unknown fields are nil or empty.
type Row struct {
	DB       *int     `json:"database,omitempty"`
	Type     string   `json:"type,omitempty"`
	Key      string   `json:"key"`
	KeyBytes []byte   `json:"key_base64,omitempty"`
	Bytes    *uint64  `json:"bytes,omitempty"`
	Encoding string   `json:"encoding,omitempty"`
	Elements *uint64  `json:"elements,omitempty"`
	Expiry   string   `json:"expiry,omitempty"`
	TTL      *float64 `json:"ttl,omitempty"`
	Slot     int      `json:"slot"`
	Node     string   `json:"node,omitempty"`
	Ops      *uint64  `json:"ops,omitempty"`
	Idle     *uint64  `json:"idle,omitempty"` // seconds since the last use
}

// expiryLayout is the format in which redis-rdb-tools writes expiry timestamps.
const expiryLayout = "2006-01-02T15:04:05.000"

// NewRow returns the row of a key. The topology may be nil.
func NewRow(k *keyset.Key, t *slot.Topology) Row {
	at := slot.Of(k.Text)
	r := Row{Key: string(k.Text), Slot: int(at), Node: ownerOf(t, at)}
	if !utf8.Valid(k.Text) {
		r.KeyBytes = k.Text
	}
	r.DB = optional(&k.DB, k.HasDB)
	r.Ops = optional(&k.Ops, k.HasOps)
	r.Bytes = optional(&k.Bytes, k.HasBytes)
	if k.Estimated {
		return r
	}
	r.Idle = idleOf(k)
	if k.HasKind {
		r.Type = k.Kind.String()
		r.Encoding = k.Encoding.String()
		r.Elements = optional(&k.Elements, k.Elements > 0)
	}
	if k.HasTTL {
		r.TTL = new(ttlOf(k))
		if k.ExpireMillis != 0 {
			r.Expiry = time.UnixMilli(k.ExpireMillis).UTC().Format(expiryLayout)
		}
	}
	return r
}

// optional returns value if it is known, and otherwise nil.
func optional[T any](value *T, known bool) *T {
	if !known {
		return nil
	}
	return value
}

// formatOptional formats a value, and returns "" for nil.
func formatOptional[T any](value *T, format func(T) string) string {
	if value == nil {
		return ""
	}
	return format(*value)
}

// ttlOf returns a key's time to live in seconds, or -1 if the key never expires.
func ttlOf(k *keyset.Key) float64 {
	if k.TTL == keyset.NoTTL {
		return -1
	}
	return float64(k.LeftMillis) / 1000
}

// idleOf returns the seconds since a key's last use, or nil if they are unknown.
func idleOf(k *keyset.Key) *uint64 {
	idle, known := k.Idle()
	if !known {
		return nil
	}
	return new(uint64(idle / time.Second))
}

// ownerOf returns the address of the node that owns a slot, or the node's number
// if the address is unknown. It returns "" if the owner is unknown.
func ownerOf(t *slot.Topology, s slot.Slot) string {
	if t == nil {
		return ""
	}
	i := t.Owner(s)
	if i == slot.NoOwner {
		return ""
	}
	if name := inventory.NodeName(t.Nodes[i]); name != "" {
		return name
	}
	return strconv.Itoa(i)
}
