package command

import "strings"

// syncSlots handles CLUSTER SYNCSLOTS, which another node sends to move slots
// to this one. After the subcommand ESTABLISH, an Intake reads all further
// input of the connection. The other subcommands get the same replies as from
// Valkey.
func syncSlots(c *Context) {
	switch verb := c.Args[2]; {
	case isWord(verb, "establish"):
		c.establishSlots()
	case isWord(verb, "capa"): // the other node announces what it supports, and expects no reply
	case isWord(verb, "finish"):
		c.Error("ERR No such slot migration job")
	case wordIndex(verb, "snapshot-eof", "request-pause", "paused", "request-failover", "failover-granted", "ack") >= 0:
		c.Errorf("ERR CLUSTER SYNCSLOTS %s should only be used by slot migration clients", strings.ToUpper(string(verb)))
	default:
		c.Error(errSyntax)
	}
}

// BulkSlots is appended to "+OK" in the reply to ESTABLISH. It announces that
// this server accepts many keys in one command. Valkey reads only the first
// byte of the reply, and ignores the rest.
const BulkSlots = " bulk1"

// establishSlots handles ESTABLISH SOURCE id NAME name SLOTSRANGE first last
// .... The three parts may come in any order.
func (c *Context) establishSlots() {
	if !c.mayMoveSlots() {
		return
	}
	known := c.Cluster.Map()
	o := SlotOrder{Target: known.Self().ID}
	owner := ""
	for at := 3; at < len(c.Args); {
		word := c.Args[at]
		text := ""
		if at+1 < len(c.Args) {
			text = string(c.Args[at+1])
		}
		switch {
		case isWord(word, "source") && o.Source == "" && len(text) == nodeIDBytes:
			if _, found := known.Lookup(text); !found {
				c.Error("ERR Target node does not know the source node")
				return
			}
			if text == o.Target {
				c.Error("ERR Source node is target node itself")
				return
			}
			o.Source = text
			at += 2
		case isWord(word, "name") && o.Name == "" && len(text) == nodeIDBytes:
			o.Name = text
			at += 2
		case isWord(word, "slotsrange") && o.Ranges == nil:
			var ok bool
			if o.Ranges, at, owner, ok = c.rangesAt(at+1, true); !ok {
				return
			}
			if _, busy := anySlot(o.Ranges, c.SlotMigrations.Importing); busy {
				c.Error("ERR Slot is already being imported on the target by a different migration")
				return
			}
		default:
			c.Error(errSyntax)
			return
		}
	}
	switch {
	case o.Source == "" || o.Name == "" || o.Ranges == nil:
		c.Error(errSyntax)
	case o.Source != owner:
		c.Error("ERR Target node does not agree about current slot ownership")
	case c.mode != Direct || c.detached:
		c.Error("ERR CLUSTER SYNCSLOTS ESTABLISH cannot be part of a transaction or script")
	default:
		c.Client.Intake = c.SlotMigrations.Accept(o, c.Client)
		c.Simple("OK" + BulkSlots)
	}
}
