package command

// Standing says which commands the node must refuse because of its role and its
// state. The zero value means none.
type Standing struct {
	Loading     bool   // the node is loading its data
	Replica     bool   // the node is a replica
	Writable    bool   // replica-read-only is off: clients may write to this replica
	Stale       bool   // this replica has lost its primary, and replica-serve-stale-data is off
	FewReplicas bool   // fewer replicas than min-replicas-to-write are in contact
	Misconf     string // error that writes get while saving fails; begins with "MISCONF "; "": none
}

// The node refuses commands with these errors. The messages match Redis's.
const (
	errLoading    = "LOADING Redis is loading the dataset in memory"
	errReadOnly   = "READONLY You can't write against a read only replica."
	errMasterDown = "MASTERDOWN Link with MASTER is down and replica-serve-stale-data is set to 'no'."
	errNoReplicas = "NOREPLICAS Not enough good replicas to write."
)

// Blocked clients get errBecameReplica when the node becomes a replica.
const errBecameReplica = "UNBLOCKED force unblock from blocking operation, instance state changed (master -> replica?)"

// SetStanding sets the Standing for all commands that begin afterwards. On a
// replica, and while data are being loaded, the store keeps expired keys until
// an Applier deletes them. Clients do not see these keys.
func (d *Dispatcher) SetStanding(s Standing) {
	before := d.standing.Swap(&s)
	d.paused.mu.Lock()
	d.retain()
	d.paused.mu.Unlock()
	d.setAlert(alertStanding, s != Standing{})
	if s.Replica && (before == nil || !before.Replica) {
		for _, w := range d.blocked.all() {
			w.Fail(errBecameReplica)
		}
	}
}

// stale reports whether the keys of this replica are too old for clients.
func (s *Standing) stale() bool { return s.Replica && s.Stale }

// refusal returns the error for a command, or "" if the command may run. ping
// reports whether the command is PING.
//
// For a transaction, `some` holds the flags that at least one of its commands
// has, and `every` those that all of them have. For a single command, both are
// its flags.
func (s *Standing) refusal(some, every Flags, ping bool) string {
	write := some&Write != 0
	switch {
	case s.Misconf != "" && !s.Replica && (write || ping):
		return s.Misconf
	case s.FewReplicas && !s.Replica && write:
		return errNoReplicas
	case s.Replica && !s.Writable && write:
		return errReadOnly
	case s.stale() && every&Stale == 0:
		return errMasterDown
	case s.Loading && every&Loading == 0:
		return errLoading
	}
	return ""
}

// refusalByStanding returns the error for a command that the node's Standing
// forbids, or "" if the command may run.
func (c *Context) refusalByStanding(cmd *Command) string {
	some := c.flagsFor(cmd, c.Args)
	every := some
	if tx := c.Client.tx; tx != nil && cmd == c.execCommand {
		some |= tx.flags
		if len(tx.queue) > 0 {
			every &= tx.every
		}
	}
	return c.standing.Load().refusal(some, every, cmd.Name == "ping")
}

// becameReplica reports whether the node has become a replica since
// refusalByStanding checked the command. The command is a write, and its
// slots are locked. If becameReplica returns true, it has replied with an
// error, since the change would not be on the primary.
func (c *Context) becameReplica() bool {
	if c.trusted || c.alert.Load()&alertStanding == 0 {
		return false
	}
	s := c.standing.Load()
	if !s.Replica || s.Writable {
		return false
	}
	c.Error(errReadOnly)
	return true
}
