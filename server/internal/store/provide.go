package store

// When the program first writes to a new chunk, it waits until the system has
// allocated the memory. On a virtual machine, this can take milliseconds, and
// an event loop would serve no client meanwhile. So Provide allocates the
// memory of chunks on another goroutine, before they are needed.
const (
	// lowPages is the low-water mark for free pages. A shard that reaches it will
	// soon need another chunk.
	lowPages = chunkPages / 2
	// A shard preallocates one chunk, plus one for every aheadPart chunks that it
	// uses, up to mostAhead, because a large shard probably grows fast.
	aheadPart = 32
	mostAhead = 8
)

// requestMemory sends a token on the channel that Short returns, so that
// Provide is called.
func (a *Arena) requestMemory() {
	select {
	case a.short <- struct{}{}:
	default:
	}
}

// Short returns a channel that receives a token when Provide should be called.
func (a *Arena) Short() <-chan struct{} { return a.short }

// Provide allocates memory that will be needed for new keys.
func (a *Arena) Provide() {
	a.providing.Lock()
	defer a.providing.Unlock()
	for again := true; again; {
		again = false
		for i := range a.shards { // one chunk for each shard in turn, since all of them may grow
			again = a.shards[i].provide() || again
		}
	}
}

// provide preallocates one chunk if the shard needs it. It
// returns false if there was nothing to do. Only one goroutine at a time may
// call it.
func (s *shard) provide() bool {
	s.mu.Lock()
	at := s.top + s.ahead*chunkPages
	want := min(1+uint32(len(s.chunks))/aheadPart, mostAhead)
	runsShort := s.freeCount <= chunkPages && s.ahead < want
	usesHugePages := len(s.chunks) >= s.hugeFromChunk()
	needed := runsShort && usesHugePages && s.roomForChunks(s.ahead+1)
	s.mu.Unlock()
	if !needed {
		return false
	}
	hugePages(s.page(at), chunkBytes)
	populate(s.page(at), chunkBytes)
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case at == s.top+s.ahead*chunkPages:
		s.ahead++
	case at >= s.top && s.roomForChunks((at-s.top)/chunkPages+1): // the shard has become smaller meanwhile, and does not need this chunk
		release(s.page(at), chunkBytes)
	}
	return true
}

// releaseAhead returns the preallocated chunks to the system. It skips the
// parts that extents now use.
func (s *shard) releaseAhead() {
	for ; s.ahead > 0; s.ahead-- {
		if s.roomForChunks(s.ahead) {
			release(s.page(s.top+(s.ahead-1)*chunkPages), chunkBytes)
		}
	}
}
