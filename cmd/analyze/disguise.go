package main

import (
	"bytes"
	"cmp"
	"context"
	"encoding/csv"
	"fmt"
	"io"
	"runtime"
	"sync"

	"slotbench/internal/keyset"
	"slotbench/internal/resp"
	"slotbench/internal/template"
)

// Several goroutines replace keys, one bundle of keys at a time. These are the
// size of a bundle, and the number of bundles that may wait for each goroutine.
const (
	bundleKeys  = 1024
	bundleBytes = 64 << 10
	bundlesEach = 4
)

// disguise replaces the text of keys in parallel, and writes them in their
// order.
type disguise struct {
	secret, output string
	cancel         context.CancelCauseFunc
	columns        []column // nil if the output is lines
	current        *bundle  // the bundle to which take adds keys
	err            error    // the first error of take

	work, order chan *bundle
	workers     sync.WaitGroup
	written     chan error
	mu          sync.Mutex
	leaks       template.Leaks
}

// bundle holds a group of keys. The field out holds the keys that replace them.
type bundle struct {
	text []byte
	ends []int
	keys []keyset.Key // without their texts
	out  bytes.Buffer
	done chan struct{}
}

func newDisguise(w io.Writer, o *anonymizeOptions, cancel context.CancelCauseFunc) *disguise {
	threads := runtime.GOMAXPROCS(0)
	d := &disguise{
		secret: o.secret, output: o.output, cancel: cancel,
		work: make(chan *bundle, bundlesEach*threads), order: make(chan *bundle, bundlesEach*threads), written: make(chan error, 1),
	}
	for range threads {
		d.workers.Go(d.replace)
	}
	go func() { d.written <- d.write(w) }()
	return d
}

// take adds one key. It must not be called by several goroutines at once.
func (d *disguise) take(k *keyset.Key) {
	switch {
	case d.err != nil:
		return
	case k.Logged:
		d.err = errLog
		d.cancel(errLog)
		return
	case d.current == nil: // the first key
		d.begin(k)
	}
	b := d.current
	b.text = append(b.text, k.Text...)
	b.ends = append(b.ends, len(b.text))
	own := *k
	own.Text = nil
	b.keys = append(b.keys, own)
	if len(b.keys) == bundleKeys || len(b.text) >= bundleBytes {
		d.pass()
	}
}

func newBundle() *bundle { return &bundle{done: make(chan struct{})} }

// pass sends the current bundle to the workers, and begins the next one.
func (d *disguise) pass() {
	d.order <- d.current
	d.work <- d.current
	d.current = newBundle()
}

// begin chooses the columns for which the first key has a value, and writes the
// header.
func (d *disguise) begin(k *keyset.Key) {
	d.current = newBundle()
	if d.output != "csv" && (d.output != "auto" || !k.HasBytes && !k.HasOps && !k.HasKind && !k.HasTTL) {
		return
	}
	var head []string
	for _, c := range columns {
		if c.has(k) {
			d.columns = append(d.columns, c)
			head = append(head, c.name)
		}
	}
	records := csv.NewWriter(&d.current.out)
	_ = records.Write(head) // writing to a buffer never fails
	records.Flush()
}

// end waits until all keys are written.
func (d *disguise) end() error {
	if d.current != nil {
		d.pass()
	}
	close(d.work)
	close(d.order)
	d.workers.Wait()
	return cmp.Or(d.err, <-d.written)
}

// replace replaces the keys of bundles.
func (d *disguise) replace() {
	anonymizer := template.NewAnonymizer(d.secret)
	var key []byte
	var record []string
	for b := range d.work {
		records, from := csv.NewWriter(&b.out), 0
		for i, end := range b.ends {
			key, from = anonymizer.Append(key[:0], b.text[from:end]), end
			if d.columns == nil {
				if mustQuote(key) {
					key = resp.AppendQuoted(nil, key)
				}
				b.out.Write(key)
				b.out.WriteByte('\n')
				continue
			}
			record = record[:0]
			for _, c := range d.columns {
				record = append(record, c.text(&b.keys[i], key))
			}
			_ = records.Write(record)
		}
		records.Flush()
		close(b.done)
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.leaks.Join(&anonymizer.Leaks)
}

// write writes the bundles in their order. After an error, it discards the
// remaining bundles, so that take and replace never wait for it.
func (d *disguise) write(w io.Writer) (err error) {
	for b := range d.order {
		<-b.done
		if err != nil {
			continue
		}
		if _, err = w.Write(b.out.Bytes()); err != nil {
			err = fmt.Errorf("write the keys: %w", err)
			d.cancel(err)
		}
	}
	return err
}
