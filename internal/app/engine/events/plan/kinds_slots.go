package plan

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"

	"slotbench/internal/app"
	"slotbench/internal/app/engine/targetstate"
	"slotbench/internal/base/lists"
	"slotbench/internal/load/timeline"
	"slotbench/internal/redis/slot"
	"slotbench/targets"
)

func (p *planner) migrate(s *Step) error {
	return p.migration(s, func() ([]targets.Move, error) {
		if _, _, err := p.model.sides(&s.Event); err != nil {
			return nil, err
		}
		s.Source = p.model.single(s.From)
		s.Destination = p.model.single(s.To)
		moves, err := p.model.aimedMoves(&s.Event, p.settings.Aimed)
		if err != nil && p.afterProgram { // the slots may be there by then
			return nil, nil
		}
		return moves, err
	})
}

// single returns the node that the value of from= or to= names, or -1 if it names none, or all.
func (m *moveModel) single(name string) int {
	if nodes, err := m.named(name); err == nil && nodes != nil {
		return nodes[0]
	}
	return -1
}

// aimedMoves is Moves for a workload that sends all requests to one slot, if aimed is not nil.
func (m *moveModel) aimedMoves(event *timeline.Event, aimed *slot.Slot) ([]targets.Move, error) {
	moves, err := m.Moves(event)
	chosenByUs := event.From == "" && event.To == "" && event.Ranges == nil && m.Together <= 1
	if err == nil && aimed != nil && chosenByUs {
		moves = aimAt(moves, m.Topology, *aimed)
	}
	return moves, err
}

// Migration returns the moves with which the given number of slots would
// migrate, or an app.UsageError.
func Migration(target targetstate.Target, settings Settings, slots int) ([]targets.Move, error) {
	s := &Step{Event: timeline.Event{Kind: timeline.Migrate, Slots: slots}, ByFlag: true}
	if err := newPlanner(target, &settings).plan(s, 0); err != nil {
		return nil, app.Usage(err)
	}
	return s.Aim.Moves, nil
}

// migration plans a step that makes the moves that choose returns.
func (p *planner) migration(s *Step, choose func() ([]targets.Move, error)) (err error) {
	about := p.target.About
	if !about.Can.Migrate && p.model.Added == 0 {
		return p.cannotMigrate(s)
	}
	if s.MovesBy, err = about.Can.Choose(cmp.Or(targets.Strategy(s.Strategy), p.settings.Strategy)); err != nil {
		return fmt.Errorf("cannot migrate on %s %s: %w", about.Product, about.Version, err)
	}
	if s.Aim.Moves, err = choose(); err != nil {
		return err
	}
	s.Aim.Posts = PostsOf(p.model.Topology, s.Aim.Moves)
	p.model.Apply(s.Aim.Moves)
	if s.Keep {
		return nil
	}
	return checkEmptied(p.target, p.model.Topology, s.MovesBy)
}

// cannotMigrate returns the error for a target whose slots cannot move.
func (p *planner) cannotMigrate(s *Step) error {
	if !s.ByFlag {
		return p.cannot("migrate", "migrate", "")
	}
	advice := "; use --migrate 0, or a cluster"
	if p.target.About.Can.Cannot["migrate"] != "" {
		advice = "\nWithout a migration: --migrate 0; for one of several systems: 'SYSTEM --migrate 0'"
	}
	return p.cannot("migrate", fmt.Sprintf("migrate %d slots", s.Slots), advice)
}

// checkEmptied returns an error if a step takes all slots of a node on an
// attached cluster, and the node would then become a replica. The run could not
// give the slots back to it. Where CONFIG is forbidden, the setting is unknown;
// only a move key by key keeps the node a primary whatever it is.
func checkEmptied(target targetstate.Target, after *slot.Topology, strategy targets.Strategy) error {
	_, unread := target.About.Settings["CONFIG GET"]
	if !target.Attached() || target.About.Settings[targetstate.ReplicaSetting] != "yes" && (!unread || strategy != targets.Atomic) {
		return nil
	}
	for i, node := range target.Topology.Nodes {
		if target.Topology.Slots(i) > 0 && after.Slots(i) == 0 {
			return fmt.Errorf("it leaves %s without slots, so that it may become a replica of another node (%s) and cannot take "+
				"them back: leave it some, or use keep=yes",
				node.Addr(), targetstate.ReplicaSetting)
		}
	}
	return nil
}

// aimAt rewrites the moves so that the first one migrates the given slot, which
// receives all of the workload's requests. The other moves take further slots
// from that slot's owner. The destination stays the same; if it is the owner
// itself, the original source becomes the destination.
func aimAt(moves []targets.Move, t *slot.Topology, aimed slot.Slot) []targets.Move {
	from := t.Owner(aimed)
	if from < 0 {
		return moves
	}
	to := moves[0].To
	if to == from {
		to = moves[0].From
	}
	aimedMoves := []targets.Move{{Slot: aimed, From: from, To: to}}
	for s := int(t.Count()) - 1; s >= 0 && len(aimedMoves) < len(moves); s-- {
		if slot.Slot(s) != aimed && t.Owner(slot.Slot(s)) == from {
			aimedMoves = append(aimedMoves, targets.Move{Slot: slot.Slot(s), From: from, To: to})
		}
	}
	return aimedMoves
}

// Reversed returns the same moves in the opposite direction.
func Reversed(moves []targets.Move) []targets.Move {
	return lists.Map(moves, func(m targets.Move) targets.Move { return targets.Move{Slot: m.Slot, From: m.To, To: m.From} })
}

// PostsOf returns a slot that stays on each node of some moves, since a MIGRATE blocks its two
// nodes as a whole. If none stays, it takes the last to leave, or the first to arrive.
func PostsOf(before *slot.Topology, moves []targets.Move) []slot.Slot {
	posts := map[int]slot.Slot{}
	moving := map[slot.Slot]bool{}
	for _, m := range moves {
		moving[m.Slot] = true
		posts[m.From] = m.Slot
		if _, has := posts[m.To]; !has {
			posts[m.To] = m.Slot
		}
	}
	for node := range posts {
		for s := range slot.In(before.Owned(node)) {
			if !moving[s] {
				posts[node] = s
				break
			}
		}
	}
	return slices.Compact(slices.Sorted(maps.Values(posts)))
}

func SlotsOf(moves []targets.Move) []slot.Slot {
	return lists.Map(moves, func(m targets.Move) slot.Slot { return m.Slot })
}

// MovesIn chooses the moves of a migrate step again, for the present owners of the slots. from and to are
// the present primaries of its Source and Destination, and isGone tells the nodes that cannot take part.
func (t *Plan) MovesIn(now *slot.Topology, s *Step, from, to int, isGone func(node int) bool) ([]targets.Move, error) {
	model := newMoveModel(now, t.target.About)
	for node := range now.Nodes {
		model.Gone[node] = isGone(node)
	}
	event := s.Event
	if s.Source >= 0 {
		event.From = strconv.Itoa(from)
	}
	if s.Destination >= 0 {
		event.To = strconv.Itoa(to)
	}
	moves, err := model.aimedMoves(&event, t.aimed)
	if err != nil || s.Keep {
		return moves, err
	}
	model.Apply(moves)
	return moves, checkEmptied(targetstate.Target{About: t.target.About, Topology: now}, model.Topology, s.MovesBy)
}
