package agentrpc

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"slotbench/internal/base/await"

	"github.com/nats-io/nats.go"
)

// Group holds the agents that work for a coordinator.
type Group struct {
	link       *Link
	version    string
	session    string
	base       time.Time // origin of the coordinator's timestamps
	members    []*member
	phase      int // counts on through all runs, since an agent repeats the end of a phase until the next begins
	status     *nats.Subscription
	end        context.CancelFunc
	background sync.WaitGroup // waits for the goroutines of beat and followClocks
}

// member is the coordinator's record of one agent.
type member struct {
	group *Group
	info  AgentInfo
	index int
	clock clock

	calling sync.Mutex // held during a request, so that the agent gets only one at a time
	call    uint64

	mu     sync.Mutex
	last   time.Time // time of the agent's last message
	status *message  // the latest message with progress; nil after takeStatus has returned it
	state  *message  // the agent's latest state; takeStatus does not remove it
	lost   error
}

// The limits for finding agents.
const (
	callEvery   = 300 * time.Millisecond // interval between calls for agents
	GatherLimit = 15 * time.Minute       // how long to wait for all agents to join
)

// Gather waits until n agents are free, and reserves them for the coordinator.
// It returns an error if an agent has a different version, or if the function
// acceptable rejects it. While it waits, it calls wait with the number of agents
// found so far.
func Gather(ctx context.Context, link *Link, n int, version string, acceptable func(AgentInfo) error, wait func(found int)) (*Group, error) {
	c := &Group{link: link, version: version, session: rand.Text(), base: time.Now()}
	session, end := context.WithCancel(context.WithoutCancel(ctx)) // an interrupted run still needs its agents
	c.end = end
	answers, err := link.conn.SubscribeSync(link.conn.NewInbox())
	if err != nil {
		return nil, err
	}
	defer func() { _ = answers.Unsubscribe() }()
	reported := -1 // the number with which wait was last called
	for began := time.Now(); len(c.members) < n; {
		if time.Since(began) > GatherLimit {
			return nil, errors.Join(fmt.Errorf("%d of %d agents joined within %s", len(c.members), n, GatherLimit), c.Close())
		}
		infos, err := c.call(ctx, answers)
		if err != nil {
			return nil, errors.Join(err, c.Close())
		}
		for _, info := range infos {
			if info.Busy || len(c.members) == n || slices.ContainsFunc(c.members, func(m *member) bool { return m.info.ID == info.ID }) {
				continue
			}
			if info.Version != version {
				err := fmt.Errorf("agent %s has version %s, but this program has %s: install the same package or binary on all machines", info.Name, info.Version, version)
				return nil, errors.Join(err, c.Close())
			}
			if err := acceptable(info); err != nil {
				return nil, errors.Join(fmt.Errorf("agent %s: %w", info.Name, err), c.Close())
			}
			c.members = append(c.members, &member{group: c, info: info})
		}
		if len(c.members) != reported && len(c.members) < n {
			reported = len(c.members)
			wait(reported)
		}
	}
	// The agents answer in any order. Sort them, so that each has the same
	// part of the load in every run.
	slices.SortFunc(c.members, func(a, b *member) int { return strings.Compare(a.info.Name+a.info.ID, b.info.Name+b.info.ID) })
	if err := c.claim(ctx, session); err != nil {
		return nil, errors.Join(err, c.Close())
	}
	return c, nil
}

// call asks for agents, and returns the descriptions of those that answer. If
// an answer arrives too late, the next call returns it.
func (c *Group) call(ctx context.Context, answers *nats.Subscription) ([]AgentInfo, error) {
	if err := c.link.conn.PublishRequest(subjectCall, answers.Subject, nil); err != nil {
		return nil, err
	}
	waiting, cancel := context.WithTimeout(ctx, callEvery)
	defer cancel()
	var infos []AgentInfo
	for {
		m, err := answers.NextMsgWithContext(waiting)
		switch {
		case ctx.Err() != nil:
			return nil, context.Cause(ctx)
		case errors.Is(err, nats.ErrNoResponders):
			<-waiting.Done() // there are no agents yet, so wait before the next call
			return infos, nil
		case waiting.Err() != nil:
			return infos, nil
		case err != nil:
			return nil, err
		}
		if answer, err := unpack[*message](m.Data); err == nil && answer.AgentInfo.ID != "" {
			infos = append(infos, answer.AgentInfo)
		}
	}
}

// claim reserves the agents for this session, and keeps in touch with them until it ends.
func (c *Group) claim(ctx, session context.Context) error {
	for i, m := range c.members {
		m.index = i
		m.last = time.Now() // it had nothing to say while the others joined
	}
	status, err := c.link.conn.Subscribe(subjectStatus+c.session, c.onStatus)
	if err != nil {
		return err
	}
	c.status = status
	c.background.Go(func() { c.beat(session) })
	defer c.background.Go(func() { c.followClocks(session) })
	for _, m := range c.members {
		if _, err := m.ask(ctx, message{Kind: kindClaim}, nil); err != nil {
			return err
		}
		if err := m.measureClock(ctx, clockRounds); err != nil {
			return err
		}
	}
	return nil
}

// beat sends a message to the agents at regular intervals, to show that the
// coordinator is alive. It needs its own goroutine, so that nothing delays
// the messages.
func (c *Group) beat(ctx context.Context) {
	ticker := time.NewTicker(c.link.pace.Beat)
	defer ticker.Stop()
	for {
		var givenUp []byte // indexes of the lost agents
		for _, m := range c.members {
			if m.gone() != nil {
				givenUp = append(givenUp, byte(m.index))
			}
		}
		_ = c.link.conn.Publish(subjectBeat+c.session, givenUp)
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		}
	}
}

// followClocks compares each agent's clock in turn with the coordinator's.
func (c *Group) followClocks(ctx context.Context) {
	ticker := time.NewTicker(c.link.pace.Beat)
	defer ticker.Stop()
	for turn := 0; ; turn++ {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		}
		if m := c.members[turn%len(c.members)]; m.gone() == nil {
			_ = m.measureClock(ctx, 1) // if the agent does not answer, gone reports it later
		}
	}
}

// onStatus stores a message with an agent's state and progress.
func (c *Group) onStatus(m *nats.Msg) {
	status, err := unpack[*message](m.Data)
	if err != nil || status.Index < 0 || status.Index >= len(c.members) {
		return
	}
	from := c.members[status.Index]
	from.mu.Lock()
	defer from.mu.Unlock()
	from.last = time.Now()
	if from.state == nil || status.At >= from.state.At { // the end of a phase may overtake its last progress
		from.state = status
	}
	if status.Left && from.lost == nil {
		from.lost = fmt.Errorf("agent %s was ended", from.info.Name)
	}
	if status.Body != nil || from.status == nil {
		from.status = status
	}
}

// SendChanges tells the agents what the run has changed on the target. If this
// process ends unexpectedly, the agents undo the changes. SendChanges does not wait
// for answers, because a migration calls it at every step.
func (c *Group) SendChanges(changes []byte) {
	_ = c.link.conn.Publish(subjectChanges+c.session, changes)
}

// Close releases the agents from this session.
func (c *Group) Close() error {
	ctx, cancel := context.WithTimeout(context.Background(), c.link.pace.Lost)
	defer cancel()
	var leaving sync.WaitGroup
	for _, m := range c.members {
		if m.call > 0 && m.gone() == nil {
			leaving.Go(func() { _, _ = m.ask(ctx, message{Kind: kindRelease}, nil) }) // an agent that does not receive this leaves the session by itself
		}
	}
	leaving.Wait()
	c.end()
	c.background.Wait()
	if c.status == nil {
		return nil
	}
	return c.status.Unsubscribe()
}

// gone returns the reason why an agent counts as lost, or nil if it does not.
func (m *member) gone() error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.lost == nil && time.Since(m.last) > m.group.link.pace.Lost {
		m.lost = fmt.Errorf("agent %s is lost: nothing was heard from it for %s", m.info.Name, m.group.link.pace.Lost)
	}
	return m.lost
}

// giveUp marks an agent as lost.
func (m *member) giveUp(why error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.lost = cmp.Or(m.lost, why)
}

// ask sends a request to an agent and returns the answer. It
// repeats the message until the agent answers or counts as lost.
func (m *member) ask(ctx context.Context, question message, body []byte) ([]byte, error) {
	m.calling.Lock()
	defer m.calling.Unlock()
	question.Version, question.Session, question.Index, question.Agents = m.group.version, m.group.session, m.index, len(m.group.members)
	total := len(body)
	for offset := 0; len(body) > chunkBytes; offset += chunkBytes {
		part := question
		part.Kind, part.Offset, part.Total, part.Body = kindPart, offset, total, body[:chunkBytes]
		if _, err := m.askOnce(ctx, &part); err != nil {
			return nil, err
		}
		body = body[chunkBytes:]
	}
	question.Total, question.Body = total, body
	answer, err := m.askOnce(ctx, &question)
	if err != nil {
		return nil, err
	}
	whole := answer.Body
	for len(whole) < answer.Total {
		more, err := m.send(ctx, &message{Kind: kindMore, Offset: len(whole)})
		if err != nil {
			return nil, err
		}
		if len(more.Body) == 0 || more.Offset != len(whole) {
			return nil, fmt.Errorf("agent %s: an answer is incomplete", m.info.Name)
		}
		whole = append(whole, more.Body...)
	}
	return whole, nil
}

// askOnce sends one message with a new call number, and returns the answer.
func (m *member) askOnce(ctx context.Context, question *message) (*message, error) {
	m.call++
	question.Call = m.call
	answer, err := m.send(ctx, question)
	if err == nil && answer.Fault != "" {
		err = fmt.Errorf("agent %s: %s", m.info.Name, answer.Fault)
	}
	return answer, err
}

// send repeats a message until it is answered.
func (m *member) send(ctx context.Context, question *message) (*message, error) {
	text := pack(question)
	for {
		waiting, cancel := context.WithTimeout(ctx, answerWithin)
		reply, err := m.group.link.conn.RequestWithContext(waiting, subjectAgent+m.info.ID, text)
		cancel()
		if err == nil {
			answer, err := unpack[*message](reply.Data)
			if err != nil {
				return nil, fmt.Errorf("agent %s: %w", m.info.Name, err)
			}
			m.mu.Lock()
			m.last = time.Now()
			m.mu.Unlock()
			return answer, nil
		}
		if ctx.Err() != nil {
			return nil, context.Cause(ctx)
		}
		if lost := m.gone(); lost != nil {
			return nil, lost
		}
		if errors.Is(err, nats.ErrConnectionClosed) || errors.Is(err, nats.ErrMaxPayload) {
			return nil, fmt.Errorf("agent %s: %w", m.info.Name, err)
		}
		_ = await.Pause(ctx, reconnectWait) // the connection is interrupted, perhaps for good
	}
}
