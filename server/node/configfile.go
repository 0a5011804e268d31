package node

import (
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"strings"

	"slotbench/server"
	"slotbench/server/internal/configfile"
)

// ignoredDirective is a directive of a configuration file that this server does
// not support.
type ignoredDirective struct {
	configfile.Directive
	instead string // what the server does instead; "": the value is Redis's default, so nothing changes
}

// readFile reads the parameters in a configuration file. The name "-" means the
// standard input. The error lists all invalid lines.
func (o *options) readFile(name string, stdin io.Reader) error {
	dir, err := os.Getwd()
	if err != nil {
		return err
	}
	var directives []configfile.Directive
	var readErr error
	if name == "-" {
		directives, readErr = configfile.Read(stdin, "stdin", dir)
	} else {
		path := name
		if !filepath.IsAbs(path) {
			path = filepath.Join(dir, path)
		}
		if _, err := os.Stat(path); err != nil {
			return fmt.Errorf("configuration file: %w (options begin with --)", err)
		}
		o.config.File = server.ConfigFile{Path: path, Dir: dir}
		directives, readErr = configfile.Load(path, dir)
	}
	faults := []error{readErr}
	if o.places == nil {
		o.places = map[string]string{}
	}
	for _, d := range directives {
		if instead, ok := server.PassOver(d.Name, d.Value()); ok {
			o.ignored = append(o.ignored, ignoredDirective{d, instead})
			continue
		}
		var err error
		if d.Name == slotsOption {
			err = o.set(d.Name, d.Words)
		} else {
			err = o.config.SetDirective(d.Name, d.Words)
		}
		if err != nil {
			faults = append(faults, fmt.Errorf("%s: %w", d.Place(), err))
		}
		o.places[d.Name] = d.Place()
	}
	return errors.Join(faults...)
}

// include reads a file like readFile, but CONFIG REWRITE does not write to it.
func (o *options) include(path string) error {
	first := o.config.File
	defer func() { o.config.File = first }()
	return o.readFile(path, strings.NewReader(""))
}

// logIgnored logs the ignored directives.
func (o *options) logIgnored(log *slog.Logger) {
	var names []string
	for _, d := range o.ignored {
		if d.instead == "" {
			names = append(names, d.Name)
		} else {
			log.Warn("the server ignores a directive of the configuration file", "at", d.Place(), "directive", d.Name+" "+d.Value(), "instead", d.instead)
		}
	}
	if len(names) > 0 {
		log.Info("directives of the configuration file were passed over: the server does not have them, and their values change nothing here",
			"directives", strings.Join(names, " "))
	}
}

// validate checks the configuration. The error lists every problem, with the
// line number if the setting came from a file.
func (o *options) validate() error {
	err := o.config.Validate()
	joined, ok := err.(interface{ Unwrap() []error })
	if !ok {
		return err
	}
	var faults []error
	for _, err := range joined.Unwrap() {
		if fault, ok := errors.AsType[server.Fault](err); ok && o.places[fault.Parameter] != "" {
			err = fmt.Errorf("%s: %w", o.places[fault.Parameter], err)
		}
		faults = append(faults, err)
	}
	return errors.Join(faults...)
}
