// A run of loadgen changes an attached cluster: the owners of slots, the roles
// of servers, and whatever the user's commands do. RollBack undoes these
// changes.
//
// A run records each change before it makes it. Servers are identified by their
// ids. RollBack plans its steps from the current state of the cluster, since
// others may have moved slots or promoted replicas in the meantime. It keeps
// the changes that others made.

package admin

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"slotbench/internal/base/lists"
	"slotbench/internal/redis/discreet"
	"slotbench/internal/redis/slot"
	"slotbench/targets"
)

// ChangesSchema is the version of the format of RunChanges in a file.
const ChangesSchema = 1

// RunChanges lists the changes that a run has made, or was about to make.
type RunChanges struct {
	Schema   int            `json:"schema"`
	Servers  []ServerBefore `json:"servers"`            // before the run
	Slots    []ChangedSlots `json:"slots,omitempty"`    // slots that moved
	Promoted []string       `json:"promoted,omitempty"` // ids of primaries that were replaced by a replica during the run
	Commands []UndoCommand  `json:"commands,omitempty"` // the inverses of the user's commands, in the order those ran
	Prefix   string         `json:"prefix,omitempty"`   // prefix of the run's keys, or "" if there are none to remove
	Replayed bool           `json:"replayed,omitempty"` // further keys have the names of a recording
	Since    string         `json:"since,omitempty"`    // when the servers were listed, in RFC 3339

	// Elections holds by their ids when servers last stood for election. The map is never changed.
	Elections map[string]time.Time `json:"elections,omitempty"`
	// Standalone is the server that holds the changes, if no cluster or Sentinel names it.
	Standalone *targets.Identity `json:"standalone,omitempty"`
	// KeptPrefix is the prefix of keys that the run has written and does not remove. It is not stored.
	KeptPrefix string `json:"-"`
}

// ServerBefore describes a server before a run or a rebalancing.
type ServerBefore struct {
	ID   string `json:"id"`
	Addr string `json:"addr"`
	Of   string `json:"of,omitempty"` // id of its primary; "" for a primary
}

// ChangedSlots holds slots that a run moved from their node to another. Home is
// the id of the old node, and At that of the new one.
type ChangedSlots struct {
	Ranges SlotRanges `json:"ranges"`
	Home   string     `json:"home"`
	At     string     `json:"at"`
	Stay   bool       `json:"stay,omitempty"`   // the slots must not move back; only an interrupted move is ended
	Via    string     `json:"via,omitempty"`    // see SlotChange
	Atomic bool       `json:"atomic,omitempty"` // see SlotChange
}

// SlotRanges is a list of slots with the text form "0-99,200".
type SlotRanges []slot.Range

// MarshalText returns the ranges, separated by commas.
func (r SlotRanges) MarshalText() ([]byte, error) {
	return []byte(strings.Join(lists.Map(r, slot.Range.String), ",")), nil
}

// UnmarshalText parses the output of MarshalText.
func (r *SlotRanges) UnmarshalText(text []byte) error {
	ranges, err := slot.ParseRanges(string(text), slot.DefaultCount)
	*r = ranges
	return err
}

// UndoCommand is a command that undoes another one.
type UndoCommand struct {
	Server string   `json:"server"`
	Words  []string `json:"words"` // they may hold secrets: show String instead
}

// String returns the command as it may be shown. Those that remove a function library or an index
// of a workload keep its name, which is all that they have.
func (u UndoCommand) String() string {
	text := strings.Join(u.Words, " ")
	if strings.HasPrefix(text, "FUNCTION DELETE ") || strings.HasPrefix(text, "FT.DROPINDEX ") {
		return text
	}
	return strings.Join(discreet.Command(u.Words), " ")
}

// Empty reports whether there is nothing to undo.
func (c *RunChanges) Empty() bool {
	return len(c.Slots)+len(c.Promoted)+len(c.Commands) == 0 && c.Prefix == ""
}

// ReadRunChanges parses the contents of a RunChanges file.
func ReadRunChanges(text []byte) (*RunChanges, error) {
	var c RunChanges
	if err := json.Unmarshal(text, &c); err != nil {
		return nil, fmt.Errorf("not the changes of a run: %w", err)
	}
	if c.Schema != ChangesSchema {
		return nil, fmt.Errorf("the changes have schema %d, but this program reads schema %d", c.Schema, ChangesSchema)
	}
	for _, u := range c.Commands {
		if len(u.Words) == 0 {
			return nil, errors.New("a command without words")
		}
	}
	return &c, nil
}

// UndoLog holds the changes of the current run. If Keep is not nil, UndoLog
// calls it before each change, and after a change was undone. Keep can store
// the changes, so that they are known after the program was killed. The zero
// UndoLog is ready to use. Its methods may be called from several goroutines.
type UndoLog struct {
	Keep func(*RunChanges) error

	mu      sync.Mutex
	changes RunChanges
}

// Reset removes all changes and Keep, so that the UndoLog can be used for
// another target.
func (u *UndoLog) Reset() {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.Keep, u.changes = nil, RunChanges{}
}

// Servers records the servers and their roles before the run. It does nothing
// if there are changes to undo, because the servers then no longer have their
// original roles.
func (u *UndoLog) Servers(members []targets.Member) {
	u.mu.Lock()
	defer u.mu.Unlock()
	if !u.changes.Empty() {
		return
	}
	u.changes.Servers = lists.Map(members, serverBefore)
	u.changes.Since = stamp(time.Now())
}

// Standalone records the server that holds the changes. It is stored with the next change.
func (u *UndoLog) Standalone(id *targets.Identity) {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.changes.Standalone = id
}

func serverBefore(m targets.Member) ServerBefore { return ServerBefore{m.ID, m.Addr(), m.Of} }

// Note records changes before they are made: it calls add, which adds them to
// the list. If Note returns an error, the caller must not make the changes.
func (u *UndoLog) Note(add func(*RunChanges)) error {
	u.mu.Lock()
	defer u.mu.Unlock()
	was := u.changes.clone()
	add(&u.changes)
	if err := u.keep(); err != nil {
		u.changes = was
		return fmt.Errorf("nothing was changed, because the file that says how to restore it could not be written: %w", err)
	}
	return nil
}

// Left replaces the recorded changes with those that RollBack could not undo.
func (u *UndoLog) Left(left *RunChanges) {
	u.mu.Lock()
	defer u.mu.Unlock()
	left.Servers = u.changes.Servers
	left.Since = u.changes.Since
	left.Standalone = u.changes.Standalone
	u.changes = *left
	_ = u.keep() // if this fails, a later repair only checks more than necessary
}

// Serving returns the id of the current primary in a server's shard, or "" if
// there is none. The shard is the one that the server belonged to before the
// run.
func (u *UndoLog) Serving(members []targets.Member, id string) string {
	u.mu.Lock()
	defer u.mu.Unlock()
	return newClusterView(u.changes.Servers, members).serving(id)
}

// Changes returns a copy of the changes to undo.
func (u *UndoLog) Changes() *RunChanges {
	u.mu.Lock()
	defer u.mu.Unlock()
	now := u.changes.clone()
	return &now
}

func (u *UndoLog) keep() error {
	if u.Keep == nil {
		return nil
	}
	u.changes.Schema = ChangesSchema
	return u.Keep(&u.changes)
}

func (c *RunChanges) clone() RunChanges {
	now := *c
	now.Slots, now.Promoted, now.Commands = slices.Clone(c.Slots), slices.Clone(c.Promoted), slices.Clone(c.Commands)
	return now
}

// SlotChange holds the ids of a slot's old node (Home) and new node (At). Stay
// reports whether the slot must stay on the new node.
type SlotChange struct {
	Home, At string
	Stay     bool
	// Via is the source of the slot's latest move, if that is neither Home nor At.
	// The slot is still there if the move has failed.
	Via string
	// Atomic says that the latest move was atomic, so that the slot returns in the same way.
	Atomic bool
}

// SlotChanges returns the change of each slot that moved.
func (c *RunChanges) SlotChanges() map[slot.Slot]SlotChange {
	changes := map[slot.Slot]SlotChange{}
	for _, c := range c.Slots {
		for s := range slot.In(c.Ranges) {
			changes[s] = SlotChange{c.Home, c.At, c.Stay, c.Via, c.Atomic}
		}
	}
	return changes
}

// SetSlotChanges replaces the list of slots that moved.
func (c *RunChanges) SetSlotChanges(changes map[slot.Slot]SlotChange) {
	slots := map[SlotChange][]slot.Slot{}
	for s, change := range changes {
		slots[change] = append(slots[change], s)
	}
	c.Slots = nil
	for change, list := range slots {
		c.Slots = append(c.Slots, ChangedSlots{slot.Ranges(list), change.Home, change.At, change.Stay, change.Via, change.Atomic})
	}
	slices.SortFunc(c.Slots, func(a, b ChangedSlots) int { return cmp.Compare(a.Ranges[0].First, b.Ranges[0].First) })
}

// Moving adds slots that are about to move. If a slot has moved before, its
// Home stays the first node. Moves back to that node are also recorded, because
// they may be interrupted too.
func (c *RunChanges) Moving(moves map[slot.Slot]SlotChange) {
	changes := c.SlotChanges()
	for s, change := range moves {
		if known, moved := changes[s]; moved && !change.Stay {
			change = change.after(known)
		}
		changes[s] = change
	}
	c.SetSlotChanges(changes)
}

// after returns the change of a slot that makes this move after an earlier change. It
// keeps both ends of the move, since the slot may end on either.
func (move SlotChange) after(earlier SlotChange) SlotChange {
	switch earlier.Home {
	case move.Home:
		return move
	case move.At:
		return SlotChange{Home: earlier.Home, At: move.Home, Atomic: move.Atomic}
	}
	return SlotChange{Home: earlier.Home, At: move.At, Via: move.Home, Atomic: move.Atomic}
}

// Replaced records that a replica replaces the server with the given id. If
// that server was itself a replica before the run, there is nothing to undo.
func (c *RunChanges) Replaced(id string) {
	wasReplica := slices.ContainsFunc(c.Servers, func(s ServerBefore) bool { return s.ID == id && s.Of != "" })
	if !wasReplica && !slices.Contains(c.Promoted, id) {
		c.Promoted = append(c.Promoted, id)
	}
}

// Lines describes each change in one line. It omits the keys that the run
// wrote.
func (c *RunChanges) Lines() []string {
	name := func(id string) string {
		for _, s := range c.Servers {
			if s.ID == id {
				return s.Addr
			}
		}
		return id
	}
	var lines []string
	for _, s := range c.Slots {
		slots := ShortSlots(slices.Collect(slot.In(s.Ranges)))
		if s.Stay {
			lines = append(lines, fmt.Sprintf("%s were on their way from %s to %s", slots, name(s.Home), name(s.At)))
			continue
		}
		at := name(s.At)
		if s.Via != "" {
			at += " or " + name(s.Via)
		}
		lines = append(lines, fmt.Sprintf("%s of %s may be on %s", slots, name(s.Home), at))
	}
	for _, id := range c.Promoted {
		lines = append(lines, fmt.Sprintf("a replica took over from %s", name(id)))
	}
	for _, u := range c.Commands {
		lines = append(lines, fmt.Sprintf("%s still needs the command %.200q", name(u.Server), u))
	}
	return lines
}

// OpenSlots returns the slots that the run's moves have left open at some of the servers.
func (c *RunChanges) OpenSlots(members []targets.Member) (open []slot.Slot) {
	v := newClusterView(c.Servers, members)
	for s, change := range c.SlotChanges() {
		ends := []string{v.root(change.Home), v.root(change.At), v.root(change.Via)}
		if slices.ContainsFunc(members, func(m targets.Member) bool {
			peer, has := m.Open[s]
			return has && slices.Contains(ends, v.root(m.ID)) && slices.Contains(ends, v.root(peer))
		}) {
			open = append(open, s)
		}
	}
	slices.Sort(open)
	return open
}
