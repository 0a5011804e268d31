package keycopy

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"slotbench/internal/redis/product"
	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/text/human"
	"slotbench/targets/nodes"
)

// Kinds of server state, other than the keys of database 0, that clients may
// need. A copy includes none of them.
const (
	Databases = "databases" // keys in other databases
	Functions = "functions" // libraries loaded with FUNCTION LOAD
	Users     = "users"     // users of the access control list
	Scripts   = "scripts"   // scripts for EVALSHA
	Settings  = "settings"  // keyspace events, eviction and the connection limit
)

// Needs returns the kinds of server state that clients may need but a copy does
// not include.
func Needs() []string { return []string{Databases, Functions, Users, Scripts, Settings} }

// Lack describes something that the source has and that the target lacks.
// Clients may need it.
type Lack struct {
	What string `json:"what"` // one of Needs
	Text string `json:"text"`

	uncompared bool // the target may well have it
}

// inventory holds what a server or cluster offers its clients, apart from the
// keys of database 0.
type inventory struct {
	keys        map[string]int64  // number of keys in each database except database 0
	functions   map[string]string // code of the libraries, by name
	users       map[string]bool   // names of users that may log in
	scripts     int64             // number of cached scripts; negative: unknown
	usesEvalSHA bool              // clients have called scripts with EVALSHA
	events      string            // notify-keyspace-events
	evicts      string            // eviction policy; "": the server never evicts keys
	clients     int64             // number of connected clients
	room        int64             // connection limit (maxclients)
	unknown     map[string]error  // errors for the kinds that could not be read
}

// inventoryOf reads the inventory from the primaries of the source or target.
// For the source, the result contains everything that at least one node has.
// For the target, it contains only what all nodes have.
func inventoryOf(ctx context.Context, n *nodes.Nodes, all []serverinfo.Info, isSource bool) (side *inventory) {
	for i, info := range all {
		if info == nil {
			continue
		}
		h := nodeInventory(ctx, n, i, info)
		if side == nil {
			side = h
			continue
		}
		for db, keys := range h.keys { // the keys of a database are spread over the nodes
			side.keys[db] += keys
		}
		maps.Copy(side.unknown, h.unknown)
		if isSource {
			side.merge(h)
		} else {
			side.intersect(h)
		}
	}
	return side
}

// nodeInventory reads the inventory of one node.
func nodeInventory(ctx context.Context, n *nodes.Nodes, i int, info serverinfo.Info) *inventory {
	h := &inventory{keys: map[string]int64{}, functions: map[string]string{}, users: map[string]bool{}, unknown: map[string]error{},
		scripts: info.Int("number_of_cached_scripts"), clients: info.Int("connected_clients"), room: info.Int("maxclients")}
	held := n.Keyspace(ctx, i)
	others, unlisted := held.Others().Get()
	for _, db := range others {
		keys, err := held.Keys(db).Get()
		h.keys[strconv.Itoa(db)] = keys
		unlisted = cmp.Or(unlisted, err)
	}
	calls, err := n.Info(ctx, i, "commandstats")
	mayUseScripts := err != nil || (len(calls) == 0 && h.scripts > 0) // its counters cannot rule that out
	h.usesEvalSHA = calls["cmdstat_evalsha"] != "" || mayUseScripts
	note := func(what string, err error) {
		if err != nil {
			h.unknown[what] = err
		}
	}
	h.evicts, err = evictionPolicy(ctx, n, i, info)
	note(Settings, err)
	h.events, err = n.Setting(ctx, i, "notify-keyspace-events")
	note(Settings, err)
	note(Databases, unlisted)
	if libraries, unknown := info.Number("number_of_libraries").Get(); unknown != nil || libraries > 0 {
		note(Functions, askFunctions(ctx, n, i, h.functions))
		if unknown == nil && len(h.functions) == 0 && h.unknown[Functions] == nil {
			note(Functions, errors.New("FUNCTION LIST shows none of the libraries that INFO counts"))
		}
	}
	note(Users, askUsers(ctx, n, i, h.users))
	return h
}

// evictionPolicy returns the policy by which a node evicts keys, or "" if it never
// does. What INFO lacks is read with CONFIG GET.
func evictionPolicy(ctx context.Context, n *nodes.Nodes, i int, info serverinfo.Info) (string, error) {
	read := func(field, setting string) (string, error) {
		if text, err := info.Text(field).Get(); err == nil {
			return text, nil
		}
		return n.Setting(ctx, i, setting)
	}
	limit, err := read("maxmemory", "maxmemory")
	if err != nil || limit == "0" {
		return "", err
	}
	policy, err := read("maxmemory_policy", "maxmemory-policy")
	if policy == "noeviction" {
		policy = ""
	}
	return policy, err
}

// merge adds the inventory of another node. It is used for the source.
func (h *inventory) merge(other *inventory) {
	maps.Copy(h.functions, other.functions)
	maps.Copy(h.users, other.users)
	h.usesEvalSHA = h.usesEvalSHA || other.usesEvalSHA
	h.scripts, h.clients = max(h.scripts, other.scripts), max(h.clients, other.clients)
	h.events += other.events
	if other.evicts == "" {
		h.evicts = ""
	}
}

// intersect removes everything that another node lacks. It is used for the
// target.
func (h *inventory) intersect(other *inventory) {
	maps.DeleteFunc(h.functions, func(name, code string) bool { return other.functions[name] != code })
	maps.DeleteFunc(h.users, func(name string, _ bool) bool { return !other.users[name] })
	h.scripts, h.room = min(h.scripts, other.scripts), min(h.room, other.room)
	h.events = without(h.events, without(h.events, other.events))
	h.evicts = cmp.Or(h.evicts, other.evicts)
}

// askFunctions reads the libraries of a server with their code.
func askFunctions(ctx context.Context, n *nodes.Nodes, i int, into map[string]string) error {
	libraries, err := n.Libraries(ctx, i)
	if err != nil && lacksFunctions(err) {
		return nil
	}
	if err != nil {
		return unlessUnknown(err)
	}
	maps.Copy(into, libraries)
	return nil
}

// askUsers reads the names of the users that may log in to a server.
func askUsers(ctx context.Context, n *nodes.Nodes, i int, into map[string]bool) error {
	reply, err := n.Do(ctx, i, "ACL", "LIST")
	if err != nil {
		if err = unlessUnknown(err); err == nil {
			into["default"] = true // a server without ACL has only this user
		}
		return err
	}
	lines, _ := reply.([]any)
	for _, line := range lines {
		if words := strings.Fields(fmt.Sprint(line)); len(words) > 2 && words[2] == "on" {
			into[words[1]] = true
		}
	}
	return nil
}

// unlessUnknown returns nil if err says that a command is unknown, and err
// otherwise. A server without the command has nothing that the command would
// list.
func unlessUnknown(err error) error {
	if product.MeansNoCommand(err.Error()) {
		return nil
	}
	return err
}

// compare returns the things that the source has, that the target lacks, and
// that clients may need.
func (from *inventory) compare(to *inventory) (lacks []Lack) {
	add := func(what, format string, args ...any) {
		lacks = append(lacks, Lack{What: what, Text: fmt.Sprintf(format, args...)})
	}
	addUncompared := func(what, name, why string) {
		lacks = append(lacks, Lack{What: what, Text: name + " that could not be compared (" + why + ")", uncompared: true})
	}
	for _, db := range slices.Sorted(maps.Keys(from.keys)) {
		if keys := from.keys[db]; keys > 0 {
			add(Databases, "database %s has %s: only database 0 is copied", db, human.Counted(keys, "key"))
		}
	}
	if names := missing(from.functions, func(name string) bool { return to.functions[name] == from.functions[name] }); names != "" && to.unknown[Functions] == nil {
		add(Functions, "functions of %s, which FUNCTION DUMP and FUNCTION RESTORE copy", names)
	}
	if names := missing(from.users, func(name string) bool { return to.users[name] }); names != "" && to.unknown[Users] == nil {
		add(Users, "users that may log in: %s (see ACL LIST)", names)
	}
	if from.usesEvalSHA && from.scripts > to.scripts && to.scripts >= 0 {
		add(Scripts, "%s for EVALSHA, but %s on the target: clients that do not send EVAL after NOSCRIPT need SCRIPT LOAD there",
			human.Counted(from.scripts, "cached script"), human.Count(to.scripts))
	}
	if from.usesEvalSHA && from.scripts != 0 && min(from.scripts, to.scripts) < 0 {
		addUncompared(Scripts, "scripts for EVALSHA", "INFO has no number_of_cached_scripts")
	}
	if events := without(from.events, to.events); events != "" && to.unknown[Settings] == nil {
		add(Settings, "keyspace notifications: notify-keyspace-events is %q, and %q on the target", from.events, to.events)
	}
	if from.evicts == "" && to.evicts != "" {
		add(Settings, "a no-eviction policy: the target evicts keys at its memory limit (maxmemory-policy %s)", to.evicts)
	}
	if to.room > 0 && from.clients > to.room {
		add(Settings, "room for %s, but the target accepts only %s (maxclients)", human.Counted(from.clients, "connection"), human.Count(to.room))
	}
	for _, what := range Needs() {
		if err := cmp.Or(from.unknown[what], to.unknown[what]); err != nil {
			addUncompared(what, what, err.Error())
		}
	}
	return lacks
}

// missing returns a comma-separated list of the first few names for which
// isThere returns false.
func missing[T any](all map[string]T, isThere func(name string) bool) string {
	return firstFew(slices.DeleteFunc(slices.Sorted(maps.Keys(all)), isThere), 5)
}

// firstFew joins the first few strings with commas, and adds a count of the
// rest.
func firstFew(texts []string, few int) string {
	if more := len(texts) - few; more > 0 {
		texts = append(texts[:few], fmt.Sprintf("%d more", more))
	}
	return strings.Join(texts, ", ")
}

// without returns the characters of flags that are not in others. Both are
// values of notify-keyspace-events, where A is an alias for most event classes.
func without(flags, others string) string {
	const all = "g$lshzxetd"
	others = strings.ReplaceAll(others, "A", all)
	return strings.Map(func(r rune) rune {
		if strings.ContainsRune(others, r) {
			return -1
		}
		return r
	}, strings.ReplaceAll(flags, "A", all))
}

// lacking compares source and target. It returns the things that the target
// lacks and that clients may need.
func (c *copying) lacking(ctx context.Context, source running) ([]Lack, error) {
	has, to, err := c.readSides(ctx, source)
	if err != nil {
		return nil, err
	}
	from, target := inventoryOf(ctx, source.nodes, has.infos, true), inventoryOf(ctx, c.to.all, to.infos, false)
	for _, what := range Needs() {
		if err := errors.Join(from.unknown[what], target.unknown[what]); isTemporary(err) { // the server may answer next time
			return nil, fmt.Errorf("compare the %s of source and target: %w", what, err)
		}
	}
	return slices.DeleteFunc(from.compare(target), func(l Lack) bool { return slices.Contains(c.Without, l.What) }), nil
}

// refuseSwitch returns an error if the target lacks something that clients may
// need after a switch.
func (c *copying) refuseSwitch(ctx context.Context, source running) error {
	lacks, err := c.lacking(ctx, source)
	if err != nil || len(lacks) == 0 {
		return err
	}
	c.lacks = lacks
	return errLacks(lacks, c.CommandLine)
}

// errLacks returns the error that refuses a switch.
func errLacks(lacks []Lack, line CommandLine) error {
	var absent, unsure, kinds []string
	for _, l := range lacks {
		if l.uncompared {
			unsure = append(unsure, l.Text)
		} else {
			absent = append(absent, l.Text)
		}
		if !slices.Contains(kinds, l.What) {
			kinds = append(kinds, l.What)
		}
	}
	const need = "clients that switch may need "
	const lacked = need + "things that the target lacks: %s. Create them there. "
	const check = "Allow the commands, or compare them yourself. %s"
	advice := line.to("switch if clients have what they need", "--without", strings.Join(kinds, ","))
	switch {
	case unsure == nil:
		return fmt.Errorf(lacked+"%s", strings.Join(absent, "; "), advice)
	case absent == nil:
		return fmt.Errorf(need+"%s. "+check, strings.Join(unsure, "; "), advice)
	}
	return fmt.Errorf(lacked+"They may also need %s. "+check, strings.Join(absent, "; "), strings.Join(unsure, "; "), advice)
}
