package nodes

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"slotbench/internal/base/await"
	"slotbench/internal/base/fanout"
	"slotbench/internal/redis/clusternodes"
	"slotbench/internal/redis/redisclient"
)

// A server sends to another over two connections of the cluster bus: its pings and broadcasts over
// one, and its answers to the other's pings over the second. There is no order between the two, nor
// between them and our commands. No command shows what is under way, but there are two proofs:
//
//   - A server has at most one ping under way to another. While CLUSTER NODES shows none, no
//     answer is under way either.
//   - A message of Pub/Sub follows the pings and broadcasts on their connection. Once a subscriber
//     has got it, the receiver has read them all. We call that message an echo.

// The limits of the waits for the cluster bus.
const (
	// busLimit is the longest wait. It is longer than the default node timeout, after which a
	// server that cannot be reached is known as such.
	busLimit = 20 * time.Second
	// pingLimitPerServer adds to that for a ping. A server pings one other each second, chosen at
	// random, so a pair's wait grows with the size of the cluster.
	pingLimitPerServer = 15 * time.Second
	echoPoll           = time.Millisecond
	// echoRepeat is the time after which an echo is sent again. It is lost if its link is down.
	echoRepeat = time.Second
	// silenceLasts is how long a bystander that has not answered is not asked again. Each attempt
	// takes silentAfter if a firewall hides the replicas.
	silenceLasts = time.Minute
)

// bus asks the servers of a cluster, replicas included, what they have received from each other.
type bus struct {
	all     *Nodes
	servers []*busServer
	channel string // of the echoes

	noEchoes bool // the user may not publish or subscribe
}

// busServer is a server of a bus. It is a bystander unless it takes part in a move.
type busServer struct {
	node
	takesPart bool
	own       *Nodes // holds the connection if the server is no known primary; else nil

	view     clusternodes.View // at the last look
	silent   bool              // it is a bystander that has not answered
	listener node              // subscribed to the echoes, if it has a client
	unread   int               // replies that wait at the listener; see listen
}

// link is the way from one server to another.
type link struct{ from, to *busServer }

// matters reports whether messages over a link are awaited. A bystander that is cut off cannot
// hear of a new epoch either, until a message brings it the current slots as well.
func (l link) matters() bool {
	if l.from.takesPart && l.to.takesPart {
		return true
	}
	return !l.from.silent && !l.to.silent && l.from.view.Reaches(l.to.ID) && l.to.view.Reaches(l.from.ID)
}

// openBus returns a bus of the servers that a node knows, with their views. The ids name those
// that take part in a move, which must answer. The caller must close the result.
func (n *Nodes) openBus(ctx context.Context, asked node, takingPart []string) (*bus, error) {
	view, err := asked.view(ctx)
	if err != nil {
		return nil, err
	}
	b := &bus{all: n, channel: newEchoChannel()}
	primaries := n.all()
	for _, id := range takingPart {
		if b.server(id) == nil {
			b.servers = append(b.servers, &busServer{node: primaries[indexByID(primaries, id)], takesPart: true})
		}
	}
	for _, server := range view.Servers() {
		if b.server(server.ID) != nil || !view.Reaches(server.ID) || n.wasSilent(server.ID) {
			continue
		}
		if i := indexByID(primaries, server.ID); i >= 0 && !primaries[i].gone {
			b.servers = append(b.servers, &busServer{node: primaries[i]})
		} else {
			own := n.Beside(server)
			b.servers = append(b.servers, &busServer{node: own.node(0), own: own})
		}
	}
	if err := b.look(ctx); err != nil {
		b.close()
		return nil, err
	}
	return b, nil
}

func newEchoChannel() string { return "slotbench:bus:" + rand.Text() }

// wasSilent reports whether a bystander has failed to answer a short time ago.
func (n *Nodes) wasSilent(id string) bool {
	at, known := n.silentAt.Load(id)
	return known && time.Since(at.(time.Time)) < silenceLasts
}

// close closes the connections that the bus has opened.
func (b *bus) close() {
	for _, s := range b.servers {
		if s.listener.client != nil {
			_ = s.listener.client.Close() // it fails only if it is closed already
		}
		if s.own != nil {
			_ = s.own.Close()
		}
	}
}

// server returns the server with an id, or nil.
func (b *bus) server(id string) *busServer {
	if i := slices.IndexFunc(b.servers, func(s *busServer) bool { return s.ID == id }); i >= 0 {
		return b.servers[i]
	}
	return nil
}

// linksFrom returns the links that matter from some servers to all others.
func (b *bus) linksFrom(ids []string) (links []link) {
	for _, from := range b.servers {
		if !slices.Contains(ids, from.ID) {
			continue
		}
		for _, to := range b.servers {
			if l := (link{from, to}); from != to && l.matters() {
				links = append(links, l)
			}
		}
	}
	return links
}

// askAll calls ask for each server that is not silent. A bystander that fails becomes silent.
func (b *bus) askAll(ctx context.Context, ask func(context.Context, *busServer) error) error {
	return fanout.First(fanout.Each(ctx, b.servers, fanout.NoTimeout, func(ctx context.Context, _ int, s *busServer) error {
		if s.silent {
			return nil
		}
		if s.takesPart {
			return ask(ctx, s)
		}
		deadline := time.Now().Add(silentAfter)
		limited, cancel := context.WithDeadline(ctx, deadline)
		defer cancel()
		err := ask(limited, s)
		if err == nil || ctx.Err() != nil {
			return err
		}
		s.silent = true
		if !time.Now().Before(deadline) {
			b.all.silentAt.Store(s.ID, time.Now())
		}
		return nil
	}))
}

// look reads the views.
func (b *bus) look(ctx context.Context) error {
	return b.askAll(ctx, func(ctx context.Context, s *busServer) (err error) {
		s.view, err = s.node.view(ctx)
		return err
	})
}

// until waits until check finds no fault in the views. It begins with those of the last look.
func (b *bus) until(ctx context.Context, limit time.Duration, check func() error) error {
	if check() == nil {
		return nil
	}
	return settle(ctx, limit, func(ctx context.Context) error {
		if err := b.look(ctx); err != nil {
			return err
		}
		return check()
	})
}

// awaitAnswers waits for the answers to pings that were sent over links before the last look.
func (b *bus) awaitAnswers(ctx context.Context, links []link) error {
	left := slices.Clone(links)
	return b.until(ctx, busLimit, func() error {
		left = slices.DeleteFunc(left, func(l link) bool { return !l.matters() || l.to.view.Statuses[l.from.ID].PingSent == 0 })
		if len(left) > 0 {
			return fmt.Errorf("%s waits for an answer from %s over the cluster bus", left[0].to.Addr(), left[0].from.Addr())
		}
		return nil
	})
}

// awaitEchoes waits for the pings and broadcasts that have been sent over links. If the user may not
// use echoes, it only sets b.noEchoes.
func (b *bus) awaitEchoes(ctx context.Context, links []link) error {
	left := slices.Clone(links)
	round := rand.Text() // an echo that an earlier call has repeated proves nothing
	for end := time.Now().Add(busLimit); len(left) > 0 && !b.noEchoes; {
		if time.Now().After(end) {
			return fmt.Errorf("%s hears nothing from %s over the cluster bus", left[0].to.Addr(), left[0].from.Addr())
		}
		var err error
		if left, err = b.echo(ctx, left, round); errors.Is(err, errNoEcho) {
			b.noEchoes = true
			return nil
		}
		if err == nil && len(left) > 0 {
			err = b.look(ctx)
		}
		if err != nil {
			return err
		}
		left = slices.DeleteFunc(left, func(l link) bool { return !l.matters() })
	}
	return nil
}

// errNoEcho means that a server has refused a command of Pub/Sub.
var errNoEcho = errors.New("no echo")

// echo publishes a message at the beginning of each link. It returns the links at whose end that
// has not arrived within echoRepeat.
func (b *bus) echo(ctx context.Context, links []link, round string) (left []link, err error) {
	refused := func(_ any, err error) error {
		if IsErrorReply(err) {
			return errNoEcho
		}
		return err
	}
	sends := map[*busServer]bool{}
	awaits := map[*busServer]map[string]bool{} // by receiver, the texts that have not arrived
	for _, l := range links {
		sends[l.from] = true
		if awaits[l.to] == nil {
			awaits[l.to] = map[string]bool{}
		}
		awaits[l.to][round+l.from.ID] = true
	}
	err = b.askAll(ctx, func(ctx context.Context, s *busServer) error {
		if awaits[s] == nil || s.listener.client != nil {
			return nil
		}
		s.listener = s.pinned()
		return refused(s.listener.do(ctx, "SUBSCRIBE", b.channel))
	})
	if err != nil {
		return nil, err
	}
	err = b.askAll(ctx, func(ctx context.Context, s *busServer) error {
		if !sends[s] {
			return nil
		}
		return refused(s.do(ctx, "PUBLISH", b.channel, round+s.ID))
	})
	if err != nil {
		return nil, err
	}
	err = b.askAll(ctx, func(ctx context.Context, s *busServer) error { return b.listen(ctx, s, awaits[s]) })
	return slices.DeleteFunc(links, func(l link) bool { return l.to.silent || !awaits[l.to][round+l.from.ID] }), err
}

// listen removes the texts that arrive at a server from awaited, for at most echoRepeat.
//
// Our client reads one reply for each command, and takes a message for one. So it subscribes again
// and again, which changes nothing. Each message leaves one more reply unread, ahead of the next.
func (b *bus) listen(ctx context.Context, s *busServer, awaited map[string]bool) error {
	for end := time.Now().Add(echoRepeat); len(awaited) > 0 && time.Now().Before(end); {
		polls := slices.Repeat([][]any{{"SUBSCRIBE", b.channel}}, s.unread+len(awaited))
		answers, err := s.listener.pipeline(ctx, CallTimeout, polls)
		if err != nil {
			return err
		}
		for _, answer := range answers {
			if words, _ := answer.Slice(); len(words) == 3 && words[0] == "message" {
				s.unread++
				delete(awaited, fmt.Sprint(words[2]))
			}
		}
		if len(awaited) > 0 {
			if err := await.Pause(ctx, echoPoll); err != nil {
				return err
			}
		}
	}
	return nil
}

// awaitPingsWithoutEchoes does what awaitEchoes could not do if it has set b.noEchoes. It waits until
// a ping that is sent over each link from now on has been answered, which takes seconds.
func (b *bus) awaitPingsWithoutEchoes(ctx context.Context, links []link) error {
	if !b.noEchoes || len(links) == 0 {
		return nil
	}
	if err := b.look(ctx); err != nil {
		return err
	}
	left := slices.Clone(links)
	before := map[link]int64{} // the time of the last answer, at a look at which no ping was under way
	isDone := func(l link) bool {
		status := l.from.view.Statuses[l.to.ID]
		last, known := before[l]
		if !known && status.PingSent == 0 {
			before[l] = status.PongReceived
		}
		isHearsay := status.PongReceived%1000 == 0 // third servers pass these times on in whole seconds
		return known && status.PongReceived != last && !isHearsay
	}
	rules := strings.Join(echoRules, " ")
	b.all.toldOfPings.Do(func() {
		b.all.Tell("slots wait until their nodes have pinged each other, which can take seconds for each server " +
			"of the cluster; the ACL rules " + rules + " spare that")
	})
	limit := busLimit + time.Duration(len(links[0].from.view.Statuses))*pingLimitPerServer
	return b.until(ctx, limit, func() error {
		if left = slices.DeleteFunc(left, isDone); len(left) > 0 {
			return fmt.Errorf("%s has not pinged %s over the cluster bus; with the ACL rules %s, no ping is needed",
				left[0].from.Addr(), left[0].to.Addr(), rules)
		}
		return nil
	})
}

// echoRules are the ACL rules that echoes need.
var echoRules = []string{"+publish", "+subscribe", "&slotbench:*"}

// MissingForEchoes returns the ACL rules without which a user's migrations wait for pings, on the
// servers where they do. A refusal for another rule should name them too.
func MissingForEchoes(ctx context.Context, client redisclient.Client) []string {
	asked := node{client: client}.pinned()
	defer asked.client.Close()
	if traits, _ := asked.busTraits(ctx); !traits.keepsMarks && !traits.takesImports {
		return nil
	}
	channel := newEchoChannel()
	answers, _ := asked.pipeline(ctx, CallTimeout, [][]any{{"PUBLISH", channel, ""}, {"SUBSCRIBE", channel}})
	if redisclient.HasCode(redisclient.Batch(answers).Err(), "NOPERM") {
		return echoRules
	}
	return nil
}

// pinned returns the node with a single connection of its own. The caller closes its client.
func (n node) pinned() node {
	options := n.client.Options()
	options.Pinned = true
	n.client = redisclient.New(options)
	return n
}
