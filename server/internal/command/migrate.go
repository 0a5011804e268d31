package command

import (
	"net"
	"time"

	"slotbench/server/internal/command/handler"
)

// Migration holds the arguments of MIGRATE.
type Migration struct {
	Addr     string // host:port of the target
	Keys     [][]byte
	DB       int64
	Timeout  time.Duration // how long to wait for each reply from the target
	Copy     bool          // keep the keys on this node
	Replace  bool          // replace existing keys on the target
	User     string        // user name for AUTH2
	Password string
	AUTH     bool // the client has given AUTH or AUTH2
	Asking   bool // send ASKING to the target, since it is importing the slot
}

// migrateCommands returns MIGRATE.
func migrateCommands() []Command {
	return []Command{
		{Name: "migrate", Arity: -6, Flags: Write | MovableKeys | Dangerous | OffLoop | AnyPlace | Alone, Brief: true, First: 3, Keys: migrateKeys,
			KeySpec: "RW ACCESS DELETE|RW ACCESS DELETE INCOMPLETE", Run: migrate},
	}
}

// defaultMigrateTimeout is the timeout if the client has given 0 or less.
const defaultMigrateTimeout = time.Second

const errMigrateKeys = "ERR When using MIGRATE KEYS option, the key argument must be set to the empty string"

// parseMigrate parses the arguments of MIGRATE, except the numeric ones. It
// returns the positions of the keys. If the arguments are wrong, message is the
// error text; otherwise it is empty.
func parseMigrate(m *Migration, args [][]byte) (positions []int, message string) {
	positions = []int{3}
	for at := 6; at < len(args); at++ {
		left := len(args) - at - 1
		switch arg := args[at]; {
		case handler.IsWord(arg, "copy"):
			m.Copy = true
		case handler.IsWord(arg, "replace"):
			m.Replace = true
		case handler.IsWord(arg, "auth") && left >= 1:
			m.AUTH, m.User, m.Password = true, "", string(args[at+1])
			at++
		case handler.IsWord(arg, "auth2") && left >= 2:
			m.AUTH, m.User, m.Password = true, string(args[at+1]), string(args[at+2])
			at += 2
		case handler.IsWord(arg, "keys"):
			if len(args[3]) != 0 {
				return nil, errMigrateKeys
			}
			positions = positions[:0]
			for at++; at < len(args); at++ {
				positions = append(positions, at)
			}
		default:
			return nil, handler.ErrSyntax
		}
	}
	return positions, ""
}

func migrateKeys(positions []int, args [][]byte) ([]int, bool) {
	var m Migration
	found, message := parseMigrate(&m, args)
	return append(positions, found...), message == ""
}

func migrate(c *Context) {
	m := Migration{Addr: net.JoinHostPort(string(c.Args[1]), string(c.Args[2])), Asking: c.Cluster != nil}
	positions, message := parseMigrate(&m, c.Args)
	if message != "" {
		c.Error(message)
		return
	}
	timeoutMillis, ok := c.IntArg(5)
	if !ok {
		return
	}
	if m.DB, ok = c.IntArg(4); !ok {
		return
	}
	m.Timeout = time.Duration(min(timeoutMillis, maxMigrateMillis)) * time.Millisecond
	if m.Timeout <= 0 {
		m.Timeout = defaultMigrateTimeout
	}
	for _, at := range positions {
		m.Keys = append(m.Keys, c.Args[at])
	}
	found, err := c.Migrate(m)
	switch {
	case err != nil:
		c.Error(err.Error())
	case !found:
		c.Simple("NOKEY")
	default:
		c.OK()
	}
}

// maxMigrateMillis is the longest permitted timeout: a day. A longer one might
// overflow when it is converted to nanoseconds.
const maxMigrateMillis = 24 * 60 * 60 * 1000
