package keyset

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"slotbench/internal/redis/aof"
)

// member is one file of an input. Files of the same append-only log share an
// oplog.
type member struct {
	name string
	log  *oplog
}

// membersOf returns the files to read for the name of an input. That is the
// file itself, unless the name is an append-only folder or its manifest. For
// these, membersOf returns the files of the log.
func membersOf(name string) ([]member, error) {
	alone := []member{{name: name}}
	if name == "-" {
		return alone, nil
	}
	info, err := os.Stat(name)
	switch {
	case err != nil || info.Mode().IsRegular() && info.Size() > aof.MaxManifestBytes:
		return alone, nil // reading the file later returns the error
	case info.IsDir():
		lists, err := filepath.Glob(filepath.Join(name, "*"+aof.ManifestSuffix))
		if err != nil || len(lists) == 0 {
			return nil, errors.New("a directory without *.rdb, *.dfs, *.part, *.csv or *" + aof.ManifestSuffix + ": name the files")
		}
		if len(lists) > 1 {
			return nil, fmt.Errorf("several append-only file manifests: name one of %s", strings.Join(lists, ", "))
		}
		name = lists[0]
	case !info.Mode().IsRegular():
		return alone, nil
	}
	file, err := os.Open(name)
	if err != nil {
		return alone, nil
	}
	defer file.Close()
	head := make([]byte, len(manifestWord))
	if _, err := io.ReadFull(file, head); err != nil || string(head) != manifestWord {
		return alone, nil
	}
	rest, err := io.ReadAll(io.LimitReader(file, aof.MaxManifestBytes))
	if err != nil {
		return nil, err
	}
	if first, _, _ := firstLine(rest); !bytes.Contains(first, []byte(" seq ")) || !bytes.Contains(first, []byte(" type ")) {
		return alone, nil // the file is a list of keys that begins like a manifest
	}
	return manifest(filepath.Dir(name), append(head, rest...))
}

// folderFile matches names of files that belong to an append-only folder, and
// cannot be read alone.
var folderFile = regexp.MustCompile(`\.\d+\.incr\.aof(?:\.[a-z0-9]+)?$|\.aof\.manifest$`)

// refuseFolderFile returns an error if a file in an archive belongs to an
// append-only folder. Such files can be read only together, in the order of the
// manifest. The user must therefore unpack the archive.
func refuseFolderFile(name string) error {
	if folderFile.MatchString(name) {
		return errors.New("part of an append-only folder: unpack the archive and name the folder")
	}
	return nil
}

// manifestWord is the first word of a manifest.
const manifestWord = "file "

// manifest returns the files that a manifest lists. They share an oplog, since
// they are one log.
func manifest(folder string, text []byte) ([]member, error) {
	m, err := aof.ParseManifest(text)
	if err != nil {
		return nil, err
	}
	log := newOplog()
	log.changes = &changeLog{keys: aof.NewKeyspace()}
	var members []member
	for _, f := range m.Live() {
		name := filepath.Join(folder, f.Name)
		log.changes.files = append(log.changes.files, name)
		members = append(members, member{name, log})
	}
	return members, nil
}
