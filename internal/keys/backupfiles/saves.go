package backupfiles

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"

	"slotbench/internal/base/lists"
	"slotbench/internal/base/unpack"
	"slotbench/internal/keys/dfs"
	"slotbench/internal/redis/aof"
	"slotbench/internal/redis/rdb"
)

// Save is the data of one server at one time: an RDB file, a snapshot of Dragonfly, or an
// append-only file or folder.
type Save struct {
	*file           // stands for all of it
	parts   []*file // those that a manifest lists, or the numbered files of a snapshot
	header  rdb.Info
	baseSeq int64  // in a manifest: counts the rewrites
	dump    *Save  // for an append-only file: the dump in its data folder, or nil
	history string // the replication id of a dump; "": none
	rival   *Save  // the other save of the data folder, if the server may load that instead
	doubt   string // why this one is read nevertheless
	naming
	census
	identity
}

// Path returns the path of the file, the manifest, or the summary of the snapshot.
func (s *Save) Path() string { return s.path }

// Header returns what the save says about its server. It is zero for a log without a dump.
func (s *Save) Header() rdb.Info { return s.header }

// Log returns the files of an append-only save in their order, and nil for any other.
func (s *Save) Log() []string {
	switch s.kind {
	case manifest:
		return lists.Map(s.parts, func(f *file) string { return f.path })
	case commands:
		return []string{s.path}
	}
	return nil
}

func (s *Save) isLog() bool { return s.kind != dump }

func (s *Save) files() []*file { return append([]*file{s.file}, s.parts...) }

// first returns the file that may begin with a dump.
func (s *Save) first() string { return append(s.Log(), s.path)[0] }

// dataFolders returns those in which the server may have run. Its manifest is usually one level below.
func (s *Save) dataFolders() []string {
	own := filepath.Dir(s.path)
	if s.kind == manifest {
		return []string{own, filepath.Dir(own)}
	}
	return []string{own}
}

// findSaves groups the files that servers have written.
func (v *Inventory) findSaves(ctx context.Context) error {
	if err := v.groupSnapshots(ctx); err != nil {
		return err
	}
	v.skipNamedClutter()
	byPath := map[string][]*file{}
	for _, f := range v.files {
		path := withoutPacking(filepath.Clean(f.path))
		byPath[path] = append(byPath[path], f)
	}
	for _, f := range v.files {
		if f.fate == read && f.isSave() {
			s := &Save{file: f, naming: namingOf(withoutManifest(v.Name(f.path)))}
			if m := backupName.FindStringSubmatch(f.base()); m != nil {
				s.identity = identity{id: m[3], primary: m[3], members: m[3:]}
			}
			if err := s.addParts(ctx, byPath); err != nil {
				return fmt.Errorf("%s: %w", f.path, err)
			}
			v.Saves = append(v.Saves, s)
		}
	}
	for _, s := range v.Saves {
		if s.fate == read && !s.named && logPartName.MatchString(s.base()) {
			s.fate = notLoaded
			folder := filepath.Dir(s.path)
			if !slices.ContainsFunc(v.Saves, func(m *Save) bool { return m.kind == manifest && filepath.Dir(m.path) == folder }) {
				return fmt.Errorf("%s is part of an append-only folder whose manifest is missing: restore that, or name the files to read", s.path)
			}
		}
		_ = open(ctx, s.first(), unpack.Options{}, func(content *unpack.File) (err error) { // it need not have a header
			s.header, err = rdb.ReadHeader(content)
			return err
		})
	}
	v.forgetLeftOut()
	return nil
}

func (v *Inventory) forgetLeftOut() {
	v.Saves = slices.DeleteFunc(v.Saves, func(s *Save) bool { return s.fate != read })
}

// skipNamedClutter treats the matches of a pattern such as data/* like the files of a folder.
func (v *Inventory) skipNamedClutter() {
	if !slices.ContainsFunc(v.files, func(f *file) bool { return f.isSave() && !unfinishedName.MatchString(f.base()) }) {
		return
	}
	for _, f := range v.files {
		if f.kind == clutter || f.kind == topology {
			f.fate = skipped
		} else if f.loose {
			f.fate = skipped
			v.doubts = append(v.doubts, fmt.Sprintf(holdsNoKeys, f.argument))
		} else if f.isSave() && unfinishedName.MatchString(f.base()) {
			f.fate = unfinished
		}
	}
}

// groupSnapshots lets the summary of each snapshot of Dragonfly stand for its files.
func (v *Inventory) groupSnapshots(ctx context.Context) error {
	dumps := slices.DeleteFunc(slices.Clone(v.files), func(f *file) bool { return f.fate != read || f.kind != dump })
	grouped, err := dfs.Group(lists.Map(dumps, func(f *file) string { return f.path }))
	byPath := map[string][]*file{}
	for _, f := range dumps {
		f.fate = used
		byPath[f.path] = append(byPath[f.path], f)
	}
	for _, path := range grouped {
		for _, f := range byPath[path] {
			f.fate = read
		}
		if byPath[path] == nil {
			f := recognise(ctx, path)
			f.named = true
			f.argument = path
			v.files = append(v.files, f)
		}
	}
	return err
}

// addParts finds the other files of a save.
func (s *Save) addParts(ctx context.Context, byPath map[string][]*file) error {
	if s.kind != manifest {
		s.parts = lists.Map(dfs.Shards(s.path), func(path string) *file { return recognise(ctx, path) })
		return nil
	}
	text, err := s.text(ctx)
	if err != nil {
		return err
	}
	m, err := aof.ParseManifest(text)
	if err != nil {
		return err
	}
	if len(m.Live()) == 0 {
		return fmt.Errorf("%w: it lists no file", aof.ErrManifest)
	}
	s.baseSeq = m.Base.Seq
	for _, listed := range m.Live() {
		path := filepath.Join(filepath.Dir(s.path), listed.Name)
		part := recognise(ctx, path)
		for _, f := range slices.Backward(byPath[path]) {
			if f != s.file {
				f.fate = used
				part = f
			}
		}
		s.parts = append(s.parts, part)
	}
	return nil
}
