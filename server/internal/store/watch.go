package store

import "slices"

// touch counts a change of a key, and notifies the key's watchers.
func (t *table) touch(key []byte) {
	t.addChanges(1)
	if t.watching {
		t.notifyWatchers(key)
	}
}

// notifyWatchers notifies the watchers of a key.
func (t *table) notifyWatchers(key []byte) {
	for _, w := range t.watched[string(key)] {
		w.Touch()
	}
}

// Watch makes the table call w.Touch after each change of a key.
func (t *table) Watch(key []byte, w Watcher) {
	if t.watched == nil {
		t.watched = make(map[string][]Watcher)
	}
	t.watched[string(key)] = append(t.watched[string(key)], w)
	t.watching = true
}

// Unwatch undoes one call to Watch.
func (t *table) Unwatch(key []byte, w Watcher) {
	left := t.watched[string(key)]
	if at := slices.Index(left, w); at >= 0 {
		left = slices.Delete(left, at, at+1)
	}
	t.watched[string(key)] = left
	if len(left) == 0 {
		delete(t.watched, string(key))
	}
	if len(t.watched) == 0 {
		t.watched, t.watching = nil, false
	}
}

// touchAll notifies the watchers of all keys that exist.
func (t *table) touchAll() {
	for key := range t.watched {
		if t.lookUp([]byte(key), t.hash([]byte(key))) {
			t.notifyWatchers([]byte(key))
		}
	}
}
