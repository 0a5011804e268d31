package command

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"slotbench/server/internal/command/datatypes"
	"slotbench/server/internal/command/handler"
)

// groups returns all commands. Each group of commands is defined in the file of
// its handlers.
func groups() [][]Command {
	return [][]Command{
		connectionCommands(), transactionCommands(), pubsubCommands(),
		serverCommands(), introspectCommands(), memoryCommands(), latencyCommands(), debugCommands(),
		adopt(datatypes.Commands()),
		genericCommands(), objectCommands(), expireCommands(), dumpCommands(), scanCommands(),
		clusterCommands(),
		dflyclusterCommands(),
		migrateCommands(),
		replicationCommands(),
		scriptingCommands(), functionCommands(),
		persistenceCommands(),
		replicaofCommands(),
	}
}

// adopt converts commands whose handlers see only the Call of a Context.
func adopt(rows []handler.Command) (commands []Command) {
	for _, row := range rows {
		commands = append(commands, Command{
			Name: row.Name, Arity: row.Arity, Flags: row.Flags, Categories: row.Categories,
			First: row.First, Last: row.Last, Step: row.Step, KeySpec: row.KeySpec, Keys: row.Keys, Reaches: row.Reaches,
			Element: row.Element, Subcommands: adopt(row.Subcommands), handle: row.Run,
		})
	}
	return commands
}

// table holds all commands.
type table struct {
	byName map[string]*Command // by name in lower case; without subcommands
	sorted []*Command          // the commands in byName, in alphabetical order
	all    []*Command          // all commands and subcommands; the index is Command.id

	quick       quickNames          // the commands in byName that have short names
	relayed     map[string]*Command // the commands of relayedCommands by full name
	execCommand *Command            // the command EXEC
}

// newTable checks the commands and gives each one its id. It panics if a
// command is defined wrongly.
func newTable(groups [][]Command) table {
	t := table{byName: make(map[string]*Command)}
	docs := readDocs(commandsText)
	for _, group := range groups {
		for i := range group {
			cmd := &group[i]
			if t.byName[cmd.Name] != nil {
				panic(fmt.Sprintf("command: %q is in the table twice", cmd.Name))
			}
			t.byName[cmd.Name] = cmd
			t.sorted = append(t.sorted, cmd)
			t.addRow(cmd, cmd.Name, docs)
			if len(cmd.Subcommands) == 0 {
				continue
			}
			cmd.Subcommands = append(cmd.Subcommands, Command{Name: "help", Arity: 2, Flags: Loading | Stale, Run: (*Context).help})
			cmd.subs = make(map[string]*Command)
			for j := range cmd.Subcommands {
				sub := &cmd.Subcommands[j]
				cmd.subs[sub.Name] = sub
				sub.Categories = cmp.Or(sub.Categories, cmd.Categories)
				t.addRow(sub, cmd.Name+"|"+sub.Name, docs)
			}
		}
	}
	t.relayed = make(map[string]*Command)
	for _, cmd := range relayedCommands() {
		t.addRow(&cmd, cmd.Name, nil)
		t.relayed[cmd.Name] = &cmd
	}
	t.attachWork(append(datatypes.WorkRows(), workRows()...))
	t.execCommand = t.byName["exec"]
	t.quick.fill(t.byName)
	slices.SortFunc(t.sorted, func(a, b *Command) int { return strings.Compare(a.Name, b.Name) })
	return t
}

// addRow completes the fields of a command, and gives the command its id. It
// panics if the command is defined wrongly.
func (t *table) addRow(cmd *Command, full string, docs map[string]Doc) {
	if cmd.Name != strings.ToLower(cmd.Name) || cmd.Arity == 0 || !cmd.runs() && cmd.Subcommands == nil {
		panic(fmt.Sprintf("command: the definition of %q is incomplete", full))
	}
	if doc, found := docs[full]; found {
		cmd.Doc = doc
	}
	if cmd.First != 0 {
		cmd.Last, cmd.Step = cmp.Or(cmd.Last, cmd.First), cmp.Or(cmd.Step, 1)
	}
	if cmd.Complexity != "O(1)" {
		cmd.rank = unboundedWork
	}
	cmd.full, cmd.id = full, len(t.all)
	t.all = append(t.all, cmd)
}

// maxNameBytes exceeds the length of every command name.
const maxNameBytes = 32

// lookup returns the command with the given name, in upper or lower case, or
// nil if there is none.
func lookup(names map[string]*Command, name []byte) *Command {
	var scratch [maxNameBytes]byte
	if len(name) > len(scratch) {
		return nil
	}
	lower := scratch[:len(name)]
	for i, b := range name {
		if b >= 'A' && b <= 'Z' {
			b += 'a' - 'A'
		}
		lower[i] = b
	}
	return names[string(lower)]
}

// find returns the command or subcommand in args, or nil if there is none. If
// the command exists but the subcommand does not, the command is returned as
// container.
func (t *table) find(args [][]byte) (cmd, container *Command) {
	if cmd = t.quick.find(args[0]); cmd == nil {
		cmd = lookup(t.byName, args[0])
	}
	if cmd == nil || cmd.subs == nil || len(args) == 1 {
		return cmd, nil
	}
	if sub := lookup(cmd.subs, args[1]); sub != nil {
		return sub, nil
	}
	return nil, cmd
}

// quickNames is a hash table of commands. It contains only short names, in
// lower case and in upper case, since clients usually send one of these two
// forms. It is faster than a Go map. The key is the name converted to an
// integer. Collisions are resolved by linear probing.
type quickNames [quickCells]quickName

type quickName struct {
	word uint64 // the name as an integer; 0 if the cell is free
	cmd  *Command
}

const (
	quickBits  = 11 // the table is much larger than the number of names, so collisions are rare
	quickCells = 1 << quickBits
	quickBytes = 8                  // length of the longest name in the table
	quickMix   = 0x9e3779b97f4a7c15 // 2^64 divided by the golden ratio; multiplying by it spreads similar names
)

func quickCell(word uint64) uint64 { return word * quickMix >> (64 - quickBits) }

// quickWord converts a name to an integer. The name has at most quickBytes
// bytes. Different names give different integers, unless one contains a zero
// byte.
func quickWord[T string | []byte](name T) (word uint64) {
	for i := range len(name) {
		word = word<<8 | uint64(name[i])
	}
	return word
}

func (q *quickNames) fill(names map[string]*Command) {
	for name, cmd := range names {
		if len(name) > quickBytes {
			continue
		}
		for _, written := range []string{name, strings.ToUpper(name)} {
			word := quickWord(written)
			at := quickCell(word)
			for q[at].word != 0 {
				at = (at + 1) % quickCells
			}
			q[at] = quickName{word, cmd}
		}
	}
}

// find returns the command with the given name, or nil if it is not in the
// table.
func (q *quickNames) find(name []byte) *Command {
	if len(name)-1 >= quickBytes || len(name) == 0 {
		return nil
	}
	word := quickWord(name)
	for at := quickCell(word); q[at].word != 0; at = (at + 1) % quickCells {
		if q[at].word == word && name[0] != 0 {
			return q[at].cmd
		}
	}
	return nil
}
