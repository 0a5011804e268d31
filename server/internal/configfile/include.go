package configfile

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// The limits of a configuration, including all included files.
const (
	maxDepth      = 16 // maximum nesting depth of includes
	maxFiles      = 1000
	maxTotalBytes = 16 << 20
)

// Load returns the directives of a file and of the files that it includes, in
// the order in which they apply. Relative names of included files are relative
// to dir. All errors are joined into one.
func Load(path, dir string) ([]Directive, error) {
	l := loader{dir: dir}
	l.open(path)
	return l.directives, errors.Join(l.errs...)
}

// Read works like Load, but reads the top-level configuration from a reader.
// Error messages refer to it by the given name.
func Read(text io.Reader, name, dir string) ([]Directive, error) {
	l := loader{dir: dir}
	l.read(text, name)
	return l.directives, errors.Join(l.errs...)
}

type loader struct {
	dir        string
	directives []Directive
	errs       []error
	within     []string // the files that are being read; each one includes the next
	files      int
	bytes      int64
	full       bool // a limit was reached, and the error was recorded
}

func (l *loader) open(path string) {
	file, err := os.Open(path)
	if err != nil {
		l.errs = append(l.errs, err)
		return
	}
	defer file.Close()
	l.read(file, path)
}

func (l *loader) read(from io.Reader, name string) {
	text, err := io.ReadAll(io.LimitReader(from, maxTotalBytes-l.bytes+1))
	l.bytes += int64(len(text))
	l.files++
	switch {
	case err != nil:
		l.errs = append(l.errs, fmt.Errorf("%s: %w", name, err))
		return
	case l.bytes > maxTotalBytes || l.files > maxFiles:
		l.full = true
		l.errs = append(l.errs, fmt.Errorf("%s: the configuration has more than %d files or %d MiB", name, maxFiles, maxTotalBytes>>20))
		return
	}
	l.within = append(l.within, name)
	defer func() { l.within = l.within[:len(l.within)-1] }()
	directives, err := Parse(name, string(text))
	if err != nil {
		l.errs = append(l.errs, err)
	}
	for _, d := range directives {
		if d.Name != "include" {
			l.directives = append(l.directives, d)
		} else if err := l.include(d); err != nil {
			l.errs = append(l.errs, fmt.Errorf("%s: include %s: %w", d.Place(), d.Value(), err))
		}
	}
}

// include reads the files that a directive names. As in Redis, it is not an
// error if a pattern matches no files.
func (l *loader) include(d Directive) error {
	if len(d.Words) != 1 || d.Words[0] == "" {
		return errors.New("want the name of one file, or a pattern")
	}
	if len(l.within) == maxDepth {
		return fmt.Errorf("includes are nested more than %d files deep", maxDepth)
	}
	path := d.Words[0]
	if !filepath.IsAbs(path) {
		path = filepath.Join(l.dir, path)
	}
	paths := []string{path}
	if strings.ContainsAny(path, "*?[") {
		var err error
		if paths, err = filepath.Glob(path); err != nil {
			return err
		}
	}
	for _, path := range paths {
		if slices.Contains(l.within, path) {
			return errors.New("the file includes itself")
		}
		if l.full {
			return nil
		}
		if _, err := os.Stat(path); err != nil {
			return err
		}
		l.open(path)
	}
	return nil
}
