// Package fanout asks many nodes concurrently, so that a question to a cluster
// takes as long as its slowest node, and not as long as all nodes together.
//
// Every node is asked, even if others fail or the context has ended, so the
// caller has a result or an error for each. Several questions to one node belong
// in one pipeline.
package fanout

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"
)

// NoTimeout is the timeout for a function that limits each of its own waits.
const NoTimeout time.Duration = 0

const (
	// maxAtOnce limits the nodes that are being asked. Each may need a few sockets,
	// and a process is often limited to 1,024.
	maxAtOnce = 128
	// maxShown limits the errors in a message. If many nodes fail, they mostly fail alike.
	maxShown = 5
)

// Each calls ask for every node, and returns the errors in the order of the nodes.
// A node's timeout begins when its turn comes.
func Each[N any](ctx context.Context, nodes []N, timeout time.Duration, ask func(ctx context.Context, i int, node N) error) error {
	return AtMost(maxAtOnce, nodes, func(i int, node N) error {
		if timeout == NoTimeout {
			return ask(ctx, i, node)
		}
		ctx, cancel := context.WithTimeout(ctx, timeout)
		defer cancel()
		return ask(ctx, i, node)
	})
}

// Map is Each for questions with an answer. It returns what ask returned for
// every node, including those that failed.
func Map[N, A any](ctx context.Context, nodes []N, timeout time.Duration, ask func(ctx context.Context, i int, node N) (A, error)) ([]A, error) {
	answers := make([]A, len(nodes))
	err := Each(ctx, nodes, timeout, func(ctx context.Context, i int, node N) (err error) {
		answers[i], err = ask(ctx, i, node)
		return err
	})
	return answers, err
}

// AtMost is Each with the caller's own bound, and without a timeout. Work that
// must overlap on all nodes, such as watching them, takes len(nodes).
func AtMost[N any](bound int, nodes []N, work func(i int, node N) error) error {
	errs := make([]error, len(nodes))
	turns := make(chan struct{}, max(1, bound))
	var running sync.WaitGroup
	for i, node := range nodes {
		turns <- struct{}{}
		running.Go(func() {
			defer func() { <-turns }()
			errs[i] = work(i, node)
		})
	}
	running.Wait()
	errs = slices.DeleteFunc(errs, func(err error) bool { return err == nil })
	if len(errs) > maxShown {
		return manyErrors(errs)
	}
	return errors.Join(errs...)
}

// manyErrors wraps more than maxShown errors.
type manyErrors []error

func (m manyErrors) Error() string {
	return fmt.Sprintf("%v\nand %d more failed", errors.Join(m[:maxShown]...), len(m)-maxShown)
}

func (m manyErrors) Unwrap() []error { return m }

// First returns the error of the first node that failed, given the result of Each, Map
// or AtMost. It suits errors that end with advice, which is the same for all nodes.
func First(err error) error {
	if all, joined := err.(interface{ Unwrap() []error }); joined {
		return all.Unwrap()[0]
	}
	return err
}
