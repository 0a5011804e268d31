package handler

// Flags is a set of properties of a command. COMMAND shows most of them.
type Flags uint32

// These are the flags that any command may have. Those up to Blocking come from
// Redis.
const (
	Write Flags = 1 << iota
	ReadOnly
	DenyOOM
	Admin
	NoScript
	Fast
	MovableKeys
	Blocking

	// OffLoop marks a command that may take arbitrarily long. Its handler runs
	// on a goroutine of its own, without slot locks, and the connection waits.
	OffLoop

	// MayWrite marks a command that can change keys, but does not have the flag
	// Write. CLIENT PAUSE WRITE delays it too.
	MayWrite

	// FirstFreeFlag is the lowest bit that the dispatcher may use for flags of
	// its own.
	FirstFreeFlag
)

// Command is a row in a table of commands whose handlers need only a Call. The
// dispatcher copies it to a command.Command, which explains the fields.
type Command struct {
	Name              string
	Arity             int
	Flags             Flags
	First, Last, Step int
	Element           int
	KeySpec           string
	Keys              func(positions []int, args [][]byte) ([]int, bool)
	Reaches           func(args [][]byte) bool
	Categories        string
	Run               func(*Call)
	Subcommands       []Command
}

// CountedKeys returns a function for Command.Keys. The function expects the
// number of keys in args[countIndex], and the keys after it. It
// returns false if there are fewer than minimum keys.
func CountedKeys(countIndex int, minimum int64) func(positions []int, args [][]byte) ([]int, bool) {
	return func(positions []int, args [][]byte) ([]int, bool) {
		if countIndex >= len(args) {
			return positions, false
		}
		n, ok := ParseInt(args[countIndex])
		if !ok || n < minimum || n > int64(len(args)-countIndex-1) {
			return positions, false
		}
		for i := range int(n) {
			positions = append(positions, countIndex+1+i)
		}
		return positions, true
	}
}
