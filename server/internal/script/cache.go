package script

import (
	"crypto/sha1"
	"encoding/hex"
	"sync"
	"unsafe"
)

// cache holds the compiled scripts. Every run of a script looks here first, on
// every event loop, so a look-up takes no lock and writes no shared memory.
type cache struct {
	// Both map a string to a *Script. A script that is in byText is also in
	// byHash, so that EVALSHA finds what EVAL has just run.
	byHash sync.Map // by SHA1 in lower case
	byText sync.Map

	mu      sync.Mutex // held while the maps change, and guards the rest
	byAge   []*Script  // scripts in the order in which they were added
	scripts int
	bytes   int64 // total size of the sources
}

// find returns the script under a key of one of the maps, or nil.
func find(scripts *sync.Map, key []byte) *Script {
	found, _ := scripts.Load(unsafe.String(unsafe.SliceData(key), len(key))) // Load does not keep the key
	s, _ := found.(*Script)
	return s
}

// Find returns the cached script with the given text, or nil if there is none.
func (c *cache) Find(text []byte) *Script { return find(&c.byText, text) }

// Lookup returns the cached script with the given SHA1, or nil if there is
// none. The hash is hexadecimal, in upper or lower case.
func (c *cache) Lookup(hash []byte) *Script {
	var lower [2 * sha1.Size]byte
	if len(hash) != len(lower) {
		return nil
	}
	if s := find(&c.byHash, hash); s != nil {
		return s
	}
	for i, b := range hash {
		if b >= 'A' && b <= 'Z' {
			b += 'a' - 'A'
		}
		lower[i] = b
	}
	return find(&c.byHash, lower[:])
}

// Load compiles a script and adds it to the cache. keep is set for SCRIPT LOAD,
// whose scripts stay in the cache until Flush is called. If compiling fails,
// the error message is the reply to the client.
func (c *cache) Load(text []byte, keep bool) (*Script, error) {
	s := c.Find(text)
	if s == nil {
		var err error
		if s, err = compile(string(text)); err != nil {
			return nil, err
		}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if other := c.Find(text); other != nil {
		s = other
	} else {
		c.byHash.Store(s.Hash, s)
		c.byText.Store(s.text, s)
		c.byAge = append(c.byAge, s)
		c.scripts++
		c.bytes += int64(len(s.text))
	}
	s.kept = s.kept || keep
	c.makeRoom()
	return s, nil
}

// makeRoom evicts the oldest scripts loaded by EVAL if the cache has too many
// scripts.
func (c *cache) makeRoom() {
	for c.scripts > MaxCachedScripts && len(c.byAge) > 0 {
		oldest := c.byAge[0]
		c.byAge = c.byAge[1:]
		if !oldest.kept {
			c.byText.Delete(oldest.text)
			c.byHash.Delete(oldest.Hash)
			c.scripts--
			c.bytes -= int64(len(oldest.text))
		}
	}
}

// clear removes all scripts.
func (c *cache) clear() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.byText.Clear()
	c.byHash.Clear()
	c.byAge = nil
	c.scripts = 0
	c.bytes = 0
}

// Cached returns the number of cached scripts and the total size of their sources.
func (c *cache) Cached() (scripts int, bytes int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.scripts, c.bytes
}

// hashOf returns the SHA1 of a string in hexadecimal.
func hashOf(text string) string {
	sum := sha1.Sum([]byte(text))
	return hex.EncodeToString(sum[:])
}
