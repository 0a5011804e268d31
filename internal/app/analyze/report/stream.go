package report

import (
	"bytes"
	"io"
	"runtime"
	"sync"

	"slotbench/internal/keys/keyset"
)

// These constants limit the size of a batch of keys, and the number of batches
// that wait for each goroutine.
const (
	batchKeys        = 1024
	batchBytes       = 64 << 10
	batchesPerWorker = 4
)

// Stream turns keys into text on all processors, and writes the text in the
// order of the keys. Readers and workers meet once for each batch.
type Stream struct {
	StreamOptions
	batches []**batch // the batch that each visitor fills

	mu          sync.Mutex // keeps the two queues in the same order
	begun       bool
	work, order chan *batch
	free        sync.Pool
	workers     sync.WaitGroup
	written     chan error
}

// StreamOptions says what a Stream makes of the keys.
type StreamOptions struct {
	// Begin, if not nil, is called with the first key before any is formatted.
	// It may write a header.
	Begin func(out *bytes.Buffer, first *keyset.Key)
	// NewFormatter is called once for each worker, by NewStream.
	NewFormatter func() func(out *bytes.Buffer, keys []keyset.Key)
	// Failed is called if the text cannot be written, so that reading can stop.
	Failed func(error)
}

// batch holds some keys, and the text that is made of them.
type batch struct {
	keys  []keyset.Key
	names []byte // the texts of the keys
	out   bytes.Buffer
	done  chan struct{}
}

// NewStream returns a Stream that writes to w. The caller must close it.
func NewStream(w io.Writer, o StreamOptions) *Stream {
	workers := runtime.GOMAXPROCS(0)
	s := &Stream{
		StreamOptions: o,
		work:          make(chan *batch, batchesPerWorker*workers),
		order:         make(chan *batch, batchesPerWorker*workers),
		free:          sync.Pool{New: func() any { return &batch{names: make([]byte, 0, 2*batchBytes), done: make(chan struct{}, 1)} }},
		written:       make(chan error, 1),
	}
	for range workers {
		format := o.NewFormatter()
		s.workers.Go(func() {
			for b := range s.work {
				format(&b.out, b.keys)
				b.done <- struct{}{}
			}
		})
	}
	go func() { s.written <- s.write(w) }()
	return s
}

// Visit returns the visitor for one reading goroutine. Only one goroutine at a
// time may call Visit.
func (s *Stream) Visit() func(*keyset.Key) {
	b := s.free.Get().(*batch)
	s.batches = append(s.batches, &b)
	return func(k *keyset.Key) {
		from := len(b.names)
		b.names = append(b.names, k.Text...)
		b.keys = append(b.keys, *k)
		b.keys[len(b.keys)-1].Text = b.names[from:len(b.names):len(b.names)]
		if len(b.keys) == batchKeys || len(b.names) >= batchBytes {
			s.send(b)
			b = s.free.Get().(*batch)
		}
	}
}

func (s *Stream) send(b *batch) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.begun && s.Begin != nil {
		s.Begin(&b.out, &b.keys[0])
	}
	s.begun = true
	s.order <- b
	s.work <- b
}

// write writes the batches in their order. After an error, it discards the
// rest, so that nobody blocks.
func (s *Stream) write(w io.Writer) (err error) {
	for b := range s.order {
		<-b.done
		if err == nil {
			if _, err = w.Write(b.out.Bytes()); err != nil {
				s.Failed(err)
			}
		}
		b.keys, b.names = b.keys[:0], b.names[:0]
		b.out.Reset()
		s.free.Put(b)
	}
	return err
}

// Close waits until all keys are written. No visitor may be in use.
func (s *Stream) Close() error {
	for _, b := range s.batches {
		if len((*b).keys) > 0 {
			s.send(*b)
		}
	}
	close(s.work)
	close(s.order)
	s.workers.Wait()
	return <-s.written
}
