//go:build unix

package library

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"time"

	"golang.org/x/sys/unix"

	"slotbench/internal/base/host"
	"slotbench/internal/load/request"
	"slotbench/internal/redis/resp"
	"slotbench/targets/launch"
)

const (
	readBytes     = 256 << 10
	greetingBytes = 64 << 10  // maximum length of a greeting
	indexBits     = 16        // in a request's number, the lowest bits hold the index in calls; the other bits count the uses of that index
	aliveNumber   = 1<<32 - 1 // request number reserved for empty requests, which serve as liveness probes
)

// process is a running driver, with the requests that it has not answered yet.
type process struct {
	running  *launch.Process
	in, out  int // pipes to its standard input and from its standard output
	greeting Greeting
	clock    offset

	unsent      []byte // messages that did not fit into the pipe
	unread      []byte // an incomplete answer
	longest     int    // largest length of an answer's text
	calls       []call
	free        []int         // indices of calls that are not in use
	heard       int64         // when the driver last answered, or when it got its first request after being idle
	worked      int64         // the same as heard, but ignoring answers to empty requests
	countsSends bool          // the library reports how often it wrote a command
	asked       int64         // when the last empty request was sent; 0 if the driver has answered since
	spent       time.Duration // the driver's CPU time when p.asked was set
	empty       int           // number of empty requests without an answer
}

// call is a request that the driver has not answered yet.
type call struct {
	request request.Request
	number  uint32 // 0: none
	given   int64  // time at which the driver got the request; 0: the call is not in use
	start   int64  // earliest instant at which the request was due and a client was free
}

// startProcess starts a driver and waits until it is connected.
func startProcess(o *Options, clients int) (_ *process, err error) {
	var toDriver, fromDriver [2]int
	if err := unix.Pipe(toDriver[:]); err != nil {
		return nil, err
	}
	if err := unix.Pipe(fromDriver[:]); err != nil {
		unix.Close(toDriver[0])
		unix.Close(toDriver[1])
		return nil, err
	}
	p := &process{in: toDriver[1], out: fromDriver[0], calls: make([]call, clients), longest: maxTextBytes}
	for i := range p.calls {
		p.free = append(p.free, len(p.calls)-1-i)
	}
	for _, fd := range []int{p.in, p.out} {
		unix.CloseOnExec(fd)
		_ = unix.SetNonblock(fd, true) // cannot fail for an open pipe
	}
	theirs := [2]*os.File{os.NewFile(uintptr(toDriver[0]), "input"), os.NewFile(uintptr(fromDriver[1]), "output")}
	unix.CloseOnExec(toDriver[0])
	unix.CloseOnExec(fromDriver[1])
	ctx, cancel := context.WithTimeout(context.Background(), startLimit)
	defer cancel()
	p.running, err = launch.Start(ctx, launch.Spec{
		Path: o.Command[0], Args: o.Command[1:], CPUs: o.CPUs, Dir: o.Dir, Grace: time.Second,
		Input: theirs[0], Output: theirs[1],
	})
	for _, file := range theirs {
		file.Close()
	}
	if err == nil {
		err = p.greet(o, clients)
	}
	if err != nil {
		return nil, errors.Join(err, p.close())
	}
	return p, nil
}

// greet sends the settings to the driver, reads its first line, and compares its
// clock with ours.
func (p *process) greet(o *Options, clients int) error {
	settings := o.Settings
	settings.Version, settings.Clients = Version, clients
	if settings.Options == nil {
		settings.Options = map[string]any{}
	}
	if settings.Given == nil {
		settings.Given = []string{}
	}
	text, err := json.Marshal(&settings)
	if err != nil {
		return err
	}
	p.unsent = append(append(p.unsent, text...), '\n')
	deadline := monotonic() + int64(startLimit)
	for !bytes.Contains(p.unread, []byte{'\n'}) {
		if len(p.unread) > greetingBytes {
			return p.broken(errNoAnswer)
		}
		if err := p.await(deadline, "greeted"); err != nil {
			return err
		}
	}
	line, rest, _ := bytes.Cut(p.unread, []byte{'\n'})
	p.unread = rest
	if err := json.Unmarshal(line, &p.greeting); err != nil {
		return p.broken(fmt.Errorf("its first line is not a greeting: %.100q (a driver may print only to its standard error)", line))
	}
	if p.greeting.Version != Version {
		return p.broken(fmt.Errorf("it speaks version %d of the protocol, and this loadgen version %d", p.greeting.Version, Version))
	}
	if err := p.greeting.refusal(settings.Given); err != nil {
		return err
	}
	if settings.Replies {
		if !p.greeting.Replies {
			return errors.New(`the workload checks what commands return, so the driver must forward replies and declare "replies": true in its first line`)
		}
		p.longest = maxReplyBytes
	}
	p.clock, err = measureOffset(func() (exchange, error) { return p.exchange(deadline) })
	if errors.Is(err, errClock) {
		return p.broken(err)
	}
	return err
}

// exchange sends an empty request, and waits for its answer.
func (p *process) exchange(deadline int64) (exchange, error) {
	sent := monotonic()
	p.unsent = appendRequest(p.unsent, aliveNumber, sent, false, 0, nil)
	for {
		a, size, err := readAnswer(p.unread, p.longest)
		if err != nil {
			return exchange{}, p.broken(err)
		}
		if size > 0 {
			p.unread = p.unread[size:]
			return exchange{sent: sent, taken: a.taken, done: a.done, read: monotonic()}, nil
		}
		if err := p.await(deadline, "answered an empty request"); err != nil {
			return exchange{}, err
		}
	}
}

// await waits until the driver has written something, and reads it.
func (p *process) await(deadline int64, what string) error {
	for {
		if err := p.flush(); err != nil {
			return p.broken(err)
		}
		left := deadline - monotonic()
		if left <= 0 {
			return p.broken(fmt.Errorf("it has not %s within %s", what, startLimit))
		}
		poll := []unix.PollFd{p.poll()}
		wait(poll, min(left, int64(tick)))
		if poll[0].Revents != 0 {
			return p.read(make([]byte, readBytes))
		}
	}
}

// poll returns the event for which await waits: output from the driver.
func (p *process) poll() unix.PollFd { return unix.PollFd{Fd: int32(p.out), Events: unix.POLLIN} }

// flush writes as many messages as fit into the pipe. It ignores EPIPE, because
// p.read gives a better error when the driver has exited.
func (p *process) flush() error {
	for len(p.unsent) > 0 {
		n, err := unix.Write(p.in, p.unsent)
		switch {
		case err == unix.EINTR:
			continue
		case err == unix.EAGAIN || err == unix.EPIPE:
			return nil
		case err != nil:
			return err
		}
		p.unsent = p.unsent[:copy(p.unsent, p.unsent[n:])]
	}
	return nil
}

// read adds the new output of the driver to p.unread.
func (p *process) read(buffer []byte) error {
	n, err := unix.Read(p.out, buffer)
	switch {
	case err == unix.EAGAIN || err == unix.EINTR:
		return nil
	case err != nil:
		return p.broken(err)
	case n == 0:
		select { // the guard reports the driver's exit a little later
		case <-p.running.Ended():
			return fmt.Errorf("it ended: %s", p.running.Explain())
		case <-time.After(hangLimit):
			return p.broken(errors.New("it closed its standard output, where its answers go"))
		}
	}
	p.unread = append(p.unread, buffer[:n]...)
	return nil
}

// broken adds the driver's last output to err, an error that makes the driver
// unusable.
func (p *process) broken(err error) error {
	return fmt.Errorf("%w\n%s", err, p.running.Explain())
}

// give sends a request to the driver. index is the request's position in
// p.calls, which the caller took from p.free.
func (p *process) give(index int, now int64, reader *resp.CommandReader, words [][]byte) ([][]byte, error) {
	c := &p.calls[index]
	words, size, err := reader.Next(c.request.Frame, words[:0])
	if err != nil || size != len(c.request.Frame) || len(words) == 0 {
		return words, errors.Join(errors.New("a request is not one command: transactions and WAIT need --driver wire or go-redis"), err)
	}
	if p.heard == 0 || len(p.free) == len(p.calls)-1 && p.asked == 0 {
		p.heard, p.worked = now, now
	}
	generation := c.number>>indexBits + 1
	c.number = generation<<indexBits | uint32(index)
	if c.number == aliveNumber || generation >= 1<<indexBits {
		c.number = 1<<indexBits | uint32(index)
	}
	c.given = now
	p.unsent = appendRequest(p.unsent, c.number, c.request.Due, c.request.Write, c.request.KeyPosition(words), words)
	return words, nil
}

// busy reports whether the driver has unanswered requests.
func (p *process) busy() bool { return len(p.free) < len(p.calls) }

// checkAlive sends an empty request to a driver that has written nothing for
// some time. It returns an error if the driver does not answer that request in
// time.
func (p *process) checkAlive(now, limit int64) error {
	switch {
	case p.busy() && now-p.worked > stuckFactor*limit:
		return p.stuck(now)
	case !p.busy() || now-p.heard < limit/5:
	case p.asked == 0:
		p.asked, p.spent, p.empty = now, p.cpu(), p.empty+1
		p.unsent = appendRequest(p.unsent, aliveNumber, now, false, 0, nil)
	case now-p.asked > limit:
		if spent := p.cpu(); spent > p.spent && now-p.heard < stuckFactor*limit {
			p.asked, p.spent = now, spent // the driver is running, but is starved of CPU
			return nil
		}
		return p.broken(fmt.Errorf("it hangs: it has answered nothing for %.0f s, not even an empty request", float64(now-p.heard)/1e9))
	}
	return nil
}

// stuck returns the error for a driver that answers only empty requests.
func (p *process) stuck(now int64) error {
	return p.broken(fmt.Errorf("it has answered none of its %d requests for %.0f s (without --timeout, some libraries wait for ever)",
		len(p.calls)-len(p.free), float64(now-p.worked)/1e9))
}

// cpu returns the CPU time of the driver, or -1 if it is unknown.
func (p *process) cpu() time.Duration { return host.Local().ProcessCPU(p.running.PID()) }

// close stops the driver. It first closes the driver's input, so that the
// driver can exit on its own.
func (p *process) close() error {
	unix.Close(p.in)
	defer unix.Close(p.out)
	if p.running == nil {
		return nil
	}
	return p.running.Close()
}
