package replay

import (
	"bufio"
	"context"
	"errors"

	"slotbench/internal/base/lists"
)

// Order describes a trace to another machine, as JSON.
type Order struct {
	Options Options // without RDB files, which only one machine restores
	Cluster bool

	Copies       int // 0: the logs are played once
	CopiesNanos  int64
	CopiesRepeat bool
	Expired      [][]byte // as in a Loop; only the RDB files show them
}

// TraceFiles returns the files that hold more than RDB data.
func (o Options) TraceFiles(ctx context.Context) (files []string, err error) {
	for _, name := range o.Files {
		err := o.eachFile(ctx, name, func(_ string, file *bufio.Reader) error {
			if isDump(file) {
				return nil
			}
			return errEnough
		})
		if errors.Is(err, errEnough) {
			files = append(files, name)
		} else if err != nil {
			return nil, err
		}
	}
	return files, nil
}

// Order returns the description of a trace that other machines play in its place.
func (t *Trace) Order(ctx context.Context, cluster bool) (order Order, err error) {
	order = Order{Options: t.options, Cluster: cluster}
	order.Options.Stdin = nil
	if c := t.options.copies; c != nil {
		order.Copies = c.Count
		order.CopiesNanos = c.nanos
		order.CopiesRepeat = c.repeats
		order.Expired = c.loop.expired
	}
	order.Options.Files, err = t.options.TraceFiles(ctx)
	return order, err
}

// Remote makes the traces for the orders of one run.
type Remote struct {
	Locate func(name string) string // returns the path of one of the TraceFiles on this machine

	loop *Loop // read for the first order with copies
}

// Trace returns a trace with the same requests as the one that an order describes.
func (r *Remote) Trace(ctx context.Context, order Order) (*Trace, error) {
	o := order.Options
	o.Files = lists.Map(o.Files, r.Locate)
	if order.Copies == 0 {
		return New(o), nil
	}
	if r.loop == nil {
		whole := o
		whole.UntilNanos = 0
		loop, err := NewLoop(ctx, whole, order.Cluster)
		if err != nil {
			return nil, err
		}
		for _, key := range order.Expired {
			loop.written[string(key)] = &writtenKey{}
		}
		r.loop = loop
	}
	o.copies = &Copies{Count: order.Copies, loop: r.loop, nanos: order.CopiesNanos, repeats: order.CopiesRepeat}
	return New(o), nil
}
