package server

import (
	"io"
	"testing"

	"slotbench/server/internal/command"
)

// lateIntake sends its last output and ends just after it was first asked whether it is
// over, as its own goroutine may do at any time. Only the event loop uses it.
type lateIntake struct {
	client *command.Client
	room   [16]byte
	over   bool
}

func (i *lateIntake) Room() []byte  { return i.room[:] }
func (i *lateIntake) Take(int) bool { return true }
func (i *lateIntake) Leave()        {}

func (i *lateIntake) Over() bool {
	if i.over {
		return true
	}
	i.client.Push([]byte("+last\r\n"))
	i.over = true
	i.client.Resume()
	return false
}

func TestLastOutputOfAnIntakeArrives(t *testing.T) {
	begin := command.Command{Name: "tintake", Arity: 1, Run: func(c *command.Context) {
		c.Client.Intake = &lateIntake{client: c.Client}
		c.Client.Resume()
		c.OK()
	}}
	c := startServer(t, 1, command.Config{Commands: []command.Command{begin}}).connect(t)
	c.send("TINTAKE\r\n")
	const want = "+OK\r\n+last\r\n"
	if got, err := io.ReadAll(c.in); err != nil || string(got) != want {
		t.Errorf("before the connection closed, it got %q (%v), want %q", got, err, want)
	}
}
