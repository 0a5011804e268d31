package agentrpc

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/nats-io/nats.go"

	"slotbench/internal/base/await"
	"slotbench/internal/load/request"
)

// Worker prepares runs on an agent. The command "loadgen agent" implements it.
type Worker interface {
	// Prepare prepares an agent's part of a run. index is the agent's
	// number, and agents is the number of agents. locate returns the path of a
	// file that the coordinator has sent.
	Prepare(ctx context.Context, setup []byte, index, agents int, locate func(name string) string) (Part, error)
}

// Part is an agent's part of a run.
type Part interface {
	Begin(order []byte) (PhaseRun, error)
	Answer(question string) ([]byte, error)
	Close() error
	// Abandon undoes the run's changes to the target. It is called before
	// Close if the agent has lost the coordinator, or if the coordinator
	// has given up on the agent. changes is the latest list of changes that
	// the coordinator sent.
	//
	// If alone is true, the coordinator is gone, and the agents must undo
	// all changes. Otherwise the coordinator undoes them, and Abandon only
	// removes keys that this agent may have written late.
	Abandon(ctx context.Context, changes []byte, alone bool)
}

// PhaseRun is an agent's part of one phase. Progress and Update may be called
// while Run sends the load.
type PhaseRun interface {
	Run(ctx context.Context, start time.Time) (request.Tally, error)
	Update(update []byte) error
	Progress() []byte
	Report() ([]byte, error)
}

// Agent takes part in the runs of coordinators, one coordinator at a time.
type Agent struct {
	link   *Link
	worker Worker
	info   AgentInfo
	say    func(format string, args ...any)
	base   time.Time // origin of the agent's timestamps
	files  fileStore

	mu            sync.Mutex // guards the fields below
	session       string
	index         int
	agents        int
	lastBeat      time.Time
	subscriptions []*nats.Subscription // subscriptions to the messages of the current session
	part          Part
	phaseRun      PhaseRun
	phase         int
	stop          context.CancelCauseFunc // ends the current phase; nil if the agent sends no load
	sending       chan struct{}           // closed when the current phase has ended
	ended         bool
	fault         string
	tally         []byte
	changes       []byte // the run's changes to the target, as the coordinator last sent them
	givenUp       bool   // the coordinator no longer waits for this agent
	leaving       bool   // the agent is still cleaning up after a session

	// Only the goroutine that handles the coordinator's requests uses
	// these fields.
	body     []byte
	lastCall uint64
	lastFrom string // the session of lastCall
	lastBody []byte
	answer   *message
}

// errOrphaned ends an agent's work if the coordinator has stopped sending
// messages.
var errOrphaned = errors.New("the coordinator has vanished")

// errGivenUp ends an agent's work if the coordinator has given up on the agent.
// The agent may have written keys after the coordinator removed all other keys.
var errGivenUp = errors.New("the coordinator gave up on this agent")

// errEnding ends an agent's work because the agent's process is exiting.
var errEnding = errors.New("the agent was ended")

// errStopped ends a phase because the coordinator asked for it.
var errStopped = errors.New("stopped by the coordinator")

// Serve works as an agent until ctx ends. It calls say with messages about its
// progress.
func Serve(ctx context.Context, link *Link, worker Worker, info AgentInfo, say func(format string, args ...any)) error {
	a := &Agent{link: link, worker: worker, info: info, say: say, base: time.Now()}
	var subscriptions []*nats.Subscription
	for target, handle := range map[string]nats.MsgHandler{
		subjectCall:            a.onCall,
		subjectPing + info.ID:  a.onPing,
		subjectAgent + info.ID: a.onQuestion,
	} {
		s, err := link.conn.Subscribe(target, handle)
		if err != nil {
			return err
		}
		subscriptions = append(subscriptions, s)
	}
	if err := link.conn.FlushTimeout(connectTimeout); err != nil {
		return fmt.Errorf("NATS: %w", err)
	}
	ticker := time.NewTicker(link.pace.Status)
	defer ticker.Stop()
	for connected := true; ; {
		select {
		case <-ctx.Done():
			for _, s := range subscriptions {
				_ = s.Unsubscribe()
			}
			a.announceLeaving()
			a.leave(ctx, errEnding)
			return nil
		case <-ticker.C:
			if now := link.conn.IsConnected(); now != connected {
				connected = now
				if now {
					say("reconnected to the NATS server")
				} else {
					say("no connection to the NATS server (%v): waiting for it", cmp.Or(link.conn.LastError(), errors.New("it has ended")))
				}
			}
			a.tick(ctx)
		}
	}
}

// tick sends the agent's progress to the coordinator. If the coordinator is
// gone, or has given up on this agent, tick leaves the session instead.
func (a *Agent) tick(ctx context.Context) {
	a.mu.Lock()
	if a.session == "" {
		a.mu.Unlock()
		return
	}
	if silent := a.link.pace.Orphan; time.Since(a.lastBeat) > silent {
		a.mu.Unlock()
		a.say("no word from the coordinator for %s: stopping", silent)
		a.leave(ctx, errOrphaned)
		return
	}
	if a.givenUp {
		a.mu.Unlock()
		a.say("the coordinator gave up on this agent: stopping")
		a.leave(ctx, errGivenUp)
		return
	}
	target, status := subjectStatus+a.session, a.state()
	phaseRun := a.phaseRun
	a.mu.Unlock()
	if phaseRun != nil && !status.Ended {
		status.Body = phaseRun.Progress()
	}
	_ = a.link.conn.Publish(target, pack(status)) // if this message is lost, the next one replaces it
}

// state returns a message with the agent's state, but without the progress of
// its load. The caller must hold a.mu.
func (a *Agent) state() *message {
	return &message{Index: a.index, Phase: a.phase, Ended: a.ended, Fault: a.fault, Tally: a.tally, At: int64(time.Since(a.base))}
}

// announceLeaving tells the coordinator that the agent is leaving the session
// early.
func (a *Agent) announceLeaving() {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.session == "" {
		return
	}
	status := a.state()
	status.Left = true
	_ = a.link.conn.Publish(subjectStatus+a.session, pack(status)) // if this message is lost, the coordinator notices that the agent is silent
}

// leave ends all work for the session. If the coordinator is gone or has given
// up on the agent, the agent undoes the run's changes. It waits first,
// because a coordinator that has only lost its connection undoes the changes
// itself.
func (a *Agent) leave(ctx context.Context, why error) {
	a.end(why)
	a.mu.Lock()
	part, session, changes := a.part, a.session, a.changes
	a.part, a.phaseRun, a.session, a.changes, a.givenUp, a.leaving = nil, nil, "", nil, false, true
	for _, s := range a.subscriptions {
		_ = s.Unsubscribe()
	}
	a.subscriptions = nil
	a.mu.Unlock()
	if part != nil {
		if (why == errOrphaned || why == errGivenUp) && len(changes) > 0 {
			a.say("will undo the run's changes to the system in %s", a.link.pace.Cleanup)
			_ = await.Pause(ctx, a.link.pace.Cleanup) // if this process is exiting, Pause returns at once
			part.Abandon(context.WithoutCancel(ctx), changes, why == errOrphaned)
		}
		if err := part.Close(); err != nil {
			a.say("%v", err)
		}
	}
	if err := a.files.clear(); err != nil {
		a.say("%v", err)
	}
	a.mu.Lock()
	a.leaving = false
	a.mu.Unlock()
	if session != "" {
		a.say("free")
	}
}

// end stops the current phase, and waits until it has ended.
func (a *Agent) end(why error) {
	a.mu.Lock()
	stop, sending := a.stop, a.sending
	a.mu.Unlock()
	if stop != nil {
		stop(why)
		<-sending
	}
}

// onCall answers a coordinator that is looking for agents.
func (a *Agent) onCall(m *nats.Msg) {
	a.mu.Lock()
	info := a.info
	info.Busy = a.session != "" || a.leaving
	a.mu.Unlock()
	_ = m.Respond(pack(&message{AgentInfo: info, Version: info.Version}))
}

// onPing answers with the current time of the agent's clocks.
func (a *Agent) onPing(m *nats.Msg) {
	now := time.Now()
	_ = m.Respond(pack(&message{At: int64(now.Sub(a.base)), Wall: now.UnixNano()}))
}

// onQuestion handles a request from the coordinator and answers it. If the
// answer is lost, the coordinator repeats the request. The agent then resends
// the answer without doing the work again.
func (a *Agent) onQuestion(m *nats.Msg) {
	question, err := unpack[*message](m.Data)
	if err != nil {
		return // the coordinator has a different version, which onCall has reported
	}
	if question.Kind == kindMore {
		_ = m.Respond(pack(a.piece(question.Offset)))
		return
	}
	if question.Call != a.lastCall || question.Session != a.lastFrom || a.answer == nil {
		a.lastCall = question.Call
		a.lastFrom = question.Session
		a.answer, a.lastBody = a.do(question)
	}
	answer := *a.answer
	answer.Total, answer.Body = len(a.lastBody), a.lastBody[:min(chunkBytes, len(a.lastBody))]
	_ = m.Respond(pack(&answer))
}

// piece returns the part of the last answer that begins at offset.
func (a *Agent) piece(offset int) *message {
	offset = min(max(offset, 0), len(a.lastBody))
	return &message{Total: len(a.lastBody), Offset: offset, Body: a.lastBody[offset:min(offset+chunkBytes, len(a.lastBody))]}
}

// do handles one request from the coordinator and returns the answer.
func (a *Agent) do(m *message) (answer *message, body []byte) {
	var err error
	a.mu.Lock()
	session := a.session
	a.mu.Unlock()
	switch {
	case m.Kind == kindClaim:
		err = a.claim(m, session)
	case m.Session != session:
		err = errors.New("the agent is no longer in this coordinator's session")
	case m.Kind == kindPart:
		if m.Offset == 0 {
			a.body = nil
		}
		if m.Offset != len(a.body) {
			err = errors.New("a part is missing")
		}
		a.body = append(a.body, m.Body...)
	default:
		whole := m.Body
		if m.Total > len(m.Body) {
			whole = append(a.body, m.Body...)
		}
		a.body = nil
		if len(whole) != m.Total {
			err = errors.New("a part is missing")
		} else {
			body, err = a.work(m, whole)
		}
	}
	answer = &message{Kind: m.Kind, Call: m.Call}
	if err != nil {
		answer.Fault = err.Error()
	}
	return answer, body
}

// claim assigns the agent to a session.
func (a *Agent) claim(m *message, session string) error {
	switch {
	case m.Version != a.info.Version:
		return fmt.Errorf("the agent has version %s, the coordinator %s", a.info.Version, m.Version)
	case session != "" && session != m.Session:
		return errors.New("works for another run")
	}
	beats, err := a.link.conn.Subscribe(subjectBeat+m.Session, func(beat *nats.Msg) {
		a.mu.Lock()
		defer a.mu.Unlock()
		a.lastBeat = time.Now()
		a.givenUp = a.givenUp || bytes.IndexByte(beat.Data, byte(m.Index)) >= 0
	})
	if err != nil {
		return err
	}
	changes, err := a.link.conn.Subscribe(subjectChanges+m.Session, func(changes *nats.Msg) {
		a.mu.Lock()
		defer a.mu.Unlock()
		a.changes = changes.Data
	})
	if err != nil {
		return errors.Join(err, beats.Unsubscribe())
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	a.session, a.index, a.agents, a.lastBeat, a.subscriptions = m.Session, m.Index, m.Agents, time.Now(), []*nats.Subscription{beats, changes}
	a.phase, a.ended, a.fault, a.tally, a.changes, a.givenUp = 0, false, "", nil, nil, false
	a.say("joined a run as agent %d of %d", m.Index+1, m.Agents)
	return nil
}

// work handles a request that belongs to a run.
func (a *Agent) work(m *message, body []byte) ([]byte, error) {
	a.mu.Lock()
	part, phaseRun, phase := a.part, a.phaseRun, a.phase
	a.mu.Unlock()
	switch m.Kind {
	case kindOffer:
		return a.files.offer(body)
	case kindAppend:
		return nil, a.files.append(body)
	case kindPrepare:
		ctx, cancel := context.WithTimeout(context.Background(), prepareLimit)
		defer cancel()
		made, err := a.worker.Prepare(ctx, body, a.index, a.agents, a.files.locate)
		a.mu.Lock()
		defer a.mu.Unlock()
		if a.session != m.Session && made != nil { // the agent left the session while it prepared the run
			return nil, errors.Join(errOrphaned, made.Close())
		}
		a.part, a.phaseRun = made, nil
		return nil, err
	case kindRelease:
		a.leave(context.Background(), errStopped)
		return nil, nil
	case kindFinish:
		a.end(errStopped)
		a.mu.Lock()
		a.part, a.phaseRun = nil, nil
		a.mu.Unlock()
		if part == nil {
			return nil, nil
		}
		return nil, part.Close()
	}
	if part == nil {
		return nil, errors.New("no run was prepared")
	}
	switch m.Kind {
	case kindBegin:
		a.end(errStopped)
		made, err := part.Begin(body)
		a.mu.Lock()
		defer a.mu.Unlock()
		a.phaseRun, a.phase, a.ended, a.fault, a.tally = made, m.Phase, false, "", nil
		return nil, err
	case kindAsk:
		return part.Answer(string(body))
	}
	if phaseRun == nil || phase != m.Phase {
		return nil, fmt.Errorf("phase %d is not the current phase", m.Phase)
	}
	switch m.Kind {
	case kindStart:
		a.start(phaseRun, a.base.Add(time.Duration(m.At)))
		return nil, nil
	case kindStop:
		a.mu.Lock()
		defer a.mu.Unlock()
		if a.stop != nil {
			a.stop(errStopped)
		}
		return nil, nil
	case kindUpdate:
		return nil, phaseRun.Update(body)
	case kindReport:
		a.end(errStopped)
		return phaseRun.Report()
	}
	return nil, fmt.Errorf("unknown message %q", m.Kind)
}

// prepareLimit limits how long an agent may take to connect to the target.
const prepareLimit = 30 * time.Second

// start runs a phase in the background. from is the time at which the phase
// begins.
func (a *Agent) start(phaseRun PhaseRun, from time.Time) {
	ctx, stop := context.WithCancelCause(context.Background())
	sending := make(chan struct{})
	a.mu.Lock()
	a.stop, a.sending = stop, sending
	a.mu.Unlock()
	go func() {
		tally, err := run(ctx, phaseRun, from)
		a.mu.Lock()
		a.ended, a.stop, a.tally = true, nil, pack(&tally)
		if err != nil {
			a.fault = err.Error()
		}
		target, status := subjectStatus+a.session, a.state()
		a.mu.Unlock()
		stop(nil)
		close(sending)
		_ = a.link.conn.Publish(target, pack(status)) // if this message is lost, tick sends the state again
	}()
}

// run waits until the phase begins, and then sends the load.
func run(ctx context.Context, phaseRun PhaseRun, from time.Time) (request.Tally, error) {
	if err := await.Pause(ctx, time.Until(from)); err != nil {
		return request.Tally{Aborted: err.Error()}, nil
	}
	return phaseRun.Run(ctx, from)
}
