package fleet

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

	"github.com/nats-io/nats.go"

	"slotbench/targets/nodes"
)

// Crew is the group of agents that work for a coordinator.
type Crew struct {
	link     *Link
	version  string
	session  string
	base     time.Time // time at which the coordinator's clock began
	members  []*member
	news     *nats.Subscription
	end      context.CancelFunc
	followed sync.WaitGroup // waits for the goroutines of beat and followClocks
}

// member is the coordinator's record of one agent.
type member struct {
	crew  *Crew
	card  Card
	index int
	clock clock

	calling sync.Mutex // held while the agent answers a question, so that there is only one at a time
	call    uint64

	mu    sync.Mutex
	last  time.Time // time of the agent's last message
	news  *message  // the latest message with progress; nil after takeNews has returned it
	state *message  // the agent's latest state; takeNews does not remove it
	lost  error
}

// The limits for finding agents.
const (
	callEvery   = 300 * time.Millisecond // time between two calls that look for agents
	gatherLimit = 15 * time.Minute       // longest time until all agents have joined
)

// Gather waits until n agents are free, and reserves them for the coordinator.
// It returns an error if an agent has another version, or if acceptable returns
// an error for it. While it waits, it calls wait with the number of agents
// found so far.
func Gather(ctx context.Context, link *Link, n int, version string, acceptable func(Card) error, wait func(found int)) (*Crew, error) {
	c := &Crew{link: link, version: version, session: rand.Text(), base: time.Now()}
	ctx, c.end = context.WithCancel(ctx)
	answers, err := link.conn.SubscribeSync(link.conn.NewInbox())
	if err != nil {
		return nil, err
	}
	defer func() { _ = answers.Unsubscribe() }()
	reported := -1 // the number with which wait was last called
	for began := time.Now(); len(c.members) < n; {
		if time.Since(began) > gatherLimit {
			return nil, errors.Join(fmt.Errorf("%d of %d agents joined within %s", len(c.members), n, gatherLimit), c.Close())
		}
		cards, err := c.call(ctx, answers)
		if err != nil {
			return nil, errors.Join(err, c.Close())
		}
		for _, card := range cards {
			if card.Busy || len(c.members) == n || slices.ContainsFunc(c.members, func(m *member) bool { return m.card.ID == card.ID }) {
				continue
			}
			if card.Version != version {
				return nil, errors.Join(fmt.Errorf("agent %s has version %s, this program %s: use the same on all machines", card.Name, card.Version, version), c.Close())
			}
			if err := acceptable(card); err != nil {
				return nil, errors.Join(fmt.Errorf("agent %s: %w", card.Name, err), c.Close())
			}
			c.members = append(c.members, &member{crew: c, card: card, last: time.Now()})
		}
		if len(c.members) != reported && len(c.members) < n {
			reported = len(c.members)
			wait(reported)
		}
	}
	// The agents answer in any order. Sort them, so that each has the same
	// part of the load in every run.
	slices.SortFunc(c.members, func(a, b *member) int { return strings.Compare(a.card.Name+a.card.ID, b.card.Name+b.card.ID) })
	if err := c.claim(ctx); err != nil {
		return nil, errors.Join(err, c.Close())
	}
	return c, nil
}

// call asks for agents, and returns the cards of those that answer. If an
// answer arrives too late, the next call returns it.
func (c *Crew) call(ctx context.Context, answers *nats.Subscription) ([]Card, error) {
	if err := c.link.conn.PublishRequest(subjectCall, answers.Subject, nil); err != nil {
		return nil, err
	}
	waiting, cancel := context.WithTimeout(ctx, callEvery)
	defer cancel()
	var cards []Card
	for {
		m, err := answers.NextMsgWithContext(waiting)
		switch {
		case ctx.Err() != nil:
			return nil, context.Cause(ctx)
		case errors.Is(err, nats.ErrNoResponders):
			<-waiting.Done() // there are no agents yet, so wait before the next call
			return cards, nil
		case waiting.Err() != nil:
			return cards, nil
		case err != nil:
			return nil, err
		}
		if answer, err := unpack[*message](m.Data); err == nil && answer.Card.ID != "" {
			cards = append(cards, answer.Card)
		}
	}
}

// claim reserves the agents for this session.
func (c *Crew) claim(ctx context.Context) error {
	news, err := c.link.conn.Subscribe(subjectNews+c.session, c.onNews)
	if err != nil {
		return err
	}
	c.news = news
	c.followed.Go(func() { c.beat(ctx) })
	defer c.followed.Go(func() { c.followClocks(ctx) })
	for i, m := range c.members {
		m.index = i
		if _, err := m.ask(ctx, message{Kind: kindClaim}, nil); err != nil {
			return err
		}
		if err := m.measureClock(ctx, clockRounds); err != nil {
			return err
		}
	}
	return nil
}

// beat sends a message to the agents at regular intervals, which shows that the
// coordinator still runs. It needs its own goroutine, so that nothing delays
// the messages.
func (c *Crew) beat(ctx context.Context) {
	ticker := time.NewTicker(c.link.pace.Beat)
	defer ticker.Stop()
	for {
		var givenUp []byte // indexes of the agents that were given up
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

// followClocks compares the clock of one agent after the other with the
// coordinator's clock.
func (c *Crew) followClocks(ctx context.Context) {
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

// onNews stores a message with an agent's state and progress.
func (c *Crew) onNews(m *nats.Msg) {
	news, err := unpack[*message](m.Data)
	if err != nil || news.Index < 0 || news.Index >= len(c.members) {
		return
	}
	from := c.members[news.Index]
	from.mu.Lock()
	defer from.mu.Unlock()
	from.last, from.state = time.Now(), news
	if news.Left && from.lost == nil {
		from.lost = fmt.Errorf("agent %s was ended", from.card.Name)
	}
	if news.Body != nil || from.news == nil {
		from.news = news
	}
}

// Owe sends the run's changes to the target to the agents. If this process ends
// unexpectedly, the agents undo them. Owe does not wait for answers, because a
// migration calls it at every step.
func (c *Crew) Owe(owed []byte) { _ = c.link.conn.Publish(subjectOwed+c.session, owed) }

// Close releases the agents from this session.
func (c *Crew) Close() error {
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
	c.followed.Wait()
	if c.news == nil {
		return nil
	}
	return c.news.Unsubscribe()
}

// gone returns the reason why an agent counts as lost, or nil if it does not.
func (m *member) gone() error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.lost == nil && time.Since(m.last) > m.crew.link.pace.Lost {
		m.lost = fmt.Errorf("agent %s is lost: nothing was heard from it for %s", m.card.Name, m.crew.link.pace.Lost)
	}
	return m.lost
}

// giveUp marks an agent as lost.
func (m *member) giveUp(why error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.lost = cmp.Or(m.lost, why)
}

// ask sends a question or an order to an agent, and returns the answer. It
// repeats the message until the agent answers or counts as lost.
func (m *member) ask(ctx context.Context, question message, body []byte) ([]byte, error) {
	m.calling.Lock()
	defer m.calling.Unlock()
	question.Version, question.Session, question.Index, question.Of = m.crew.version, m.crew.session, m.index, len(m.crew.members)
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
			return nil, fmt.Errorf("agent %s: an answer is incomplete", m.card.Name)
		}
		whole = append(whole, more.Body...)
	}
	return whole, nil
}

// askOnce sends one message with a new number, and returns the answer.
func (m *member) askOnce(ctx context.Context, question *message) (*message, error) {
	m.call++
	question.Call = m.call
	answer, err := m.send(ctx, question)
	if err == nil && answer.Fault != "" {
		err = fmt.Errorf("agent %s: %s", m.card.Name, answer.Fault)
	}
	return answer, err
}

// send repeats a message until it is answered.
func (m *member) send(ctx context.Context, question *message) (*message, error) {
	text := pack(question)
	for {
		waiting, cancel := context.WithTimeout(ctx, answerWithin)
		reply, err := m.crew.link.conn.RequestWithContext(waiting, subjectAgent+m.card.ID, text)
		cancel()
		if err == nil {
			answer, err := unpack[*message](reply.Data)
			if err != nil {
				return nil, fmt.Errorf("agent %s: %w", m.card.Name, err)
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
			return nil, fmt.Errorf("agent %s: %w", m.card.Name, err)
		}
		_ = nodes.Pause(ctx, reconnectWait) // the connection is interrupted, perhaps for good
	}
}
