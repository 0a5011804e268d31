package agentrpc

import (
	"context"
	"errors"
	"reflect"
	"slices"
	"testing"
	"time"

	"github.com/nats-io/nats.go"

	"slotbench/internal/load/request"
)

// roundsTask is a Task that calls task.round in each iteration of Driver.follow.
type roundsTask struct {
	*fakeTask
	round func()
}

func (task roundsTask) Update() []byte {
	task.round()
	return nil
}

// TestFaultIsNamedOnce lets one agent fail while another one needs several
// iterations of Driver.follow to finish. The failure must be reported only once.
func TestFaultIsNamedOnce(t *testing.T) {
	t.Parallel()
	link, err := Open(LinkOptions{Listen: "127.0.0.1:0", Pace: calm})
	if err != nil {
		t.Fatal(err)
	}
	link.Close() // every message to an agent fails at once
	group := &Group{link: link}
	failed := &member{group: group, info: AgentInfo{Name: "a"}, last: time.Now(), state: &message{Ended: true, Fault: "it broke"}}
	slow := &member{group: group, info: AgentInfo{Name: "b"}, last: time.Now(), index: 1}
	group.members = []*member{failed, slow}
	rounds := 0
	reasons := (&Driver{group: group}).follow(t.Context(), roundsTask{newFakeTask(""), func() {
		rounds++
		if rounds == 3 {
			slow.giveUp(errors.New("agent b is lost"))
		}
	}})
	if want := []string{"agent a: it broke", "agent b is lost"}; !slices.Equal(reasons, want) {
		t.Errorf("reasons = %q, want %q", reasons, want)
	}
}

// TestLaterRunIsNotCutShort leaves the end of one run's first phase as the agent's latest word,
// and starts the first phase of the next run.
func TestLaterRunIsNotCutShort(t *testing.T) {
	t.Parallel()
	pace := calm
	pace.Status = time.Hour
	f := gather(t, pace, 0)
	driver := f.drive(t)
	_, err := driver.Share(t.Context(), newFakeTask("short"))
	if err := errors.Join(err, driver.Close()); err != nil {
		t.Fatal(err)
	}
	driver = f.drive(t)
	ctx, stop := context.WithCancelCause(t.Context())
	defer stop(nil)
	tally, err := driver.Share(ctx, roundsTask{newFakeTask("lasts"), func() { stop(errors.New("enough")) }})
	if err != nil || tally.Aborted != "enough" {
		t.Errorf("the phase ended by itself: %+v, %v", tally, err)
	}
	f.dismiss(t, driver)
}

// TestJoinKeepsEveryCount fails for a new count of a tally that agents would lose.
func TestJoinKeepsEveryCount(t *testing.T) {
	var one request.Tally
	for field, value := range reflect.ValueOf(&one).Elem().Fields() {
		if value.CanInt() && field.Name != "Origin" {
			value.SetInt(1)
			if reflect.ValueOf(join(request.Tally{}, one)).FieldByName(field.Name).IsZero() {
				t.Errorf("%s is lost", field.Name)
			}
		}
	}
}

func TestLateProgressDoesNotUndoTheEnd(t *testing.T) {
	m := new(member)
	group := &Group{members: []*member{m}}
	group.onStatus(&nats.Msg{Data: pack(&message{At: 2, Ended: true})})
	group.onStatus(&nats.Msg{Data: pack(&message{At: 1})})
	if state, _ := m.takeStatus(); !state.Ended {
		t.Error("the end of the phase, which has the tally, is forgotten")
	}
}
