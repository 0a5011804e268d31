package harm

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"strings"

	"slotbench/scripts/trials.d/trial"
)

// ownLibrary is the name of the function library that every node has.
const ownLibrary = "shop"

// ownCode is the code of that library. Its function drop deletes a key that is not
// declared as one.
var ownCode = libraryCode(ownLibrary, "released") + "\nredis.register_function('drop', function(_, args) return redis.call('DEL', args[1]) end)"

// libraryCode returns a library with the function NAME_version.
func libraryCode(name, version string) string {
	return fmt.Sprintf("#!lua name=%s\nredis.register_function{function_name='%[1]s_version', "+
		"callback=function() return '%s' end, flags={'no-writes'}}", name, version)
}

// loadLibrary gives the library to those of the servers that are primaries.
func (s *side) loadLibrary(ctx context.Context, addrs ...string) (err error) {
	if !s.hasFunctions {
		return nil
	}
	for _, addr := range addrs {
		err = errors.Join(err, trial.Await(ctx, wholeLimit, func() error {
			reply, err := trial.Ask(addr, "FUNCTION", "LOAD", "REPLACE", ownCode)
			if strings.HasPrefix(reply.Text, "READONLY") {
				return nil
			}
			return err
		}))
	}
	return err
}

// checkLibraries returns an error unless every primary has the library, and no other.
func checkLibraries(s *side) error {
	if !s.hasFunctions {
		return nil
	}
	view, err := trial.View(s.Addrs[0])
	if err != nil {
		return err
	}
	for _, p := range view.Primaries {
		found, failed := librariesOf(p.Addr())
		if failed == nil && !maps.Equal(found, map[string]string{ownLibrary: ownCode}) {
			failed = fmt.Errorf("in the %s, the function libraries of %s have changed: %q", s.name, p.Addr(), found)
		}
		err = errors.Join(err, failed)
	}
	return err
}

// librariesOf returns the code of a server's libraries, by name.
func librariesOf(addr string) (map[string]string, error) {
	reply, err := trial.Ask(addr, "FUNCTION", "LIST", "WITHCODE")
	code := map[string]string{}
	for _, library := range reply.Elems {
		fields := map[string]string{}
		for i := 1; i < len(library.Elems); i += 2 {
			fields[library.Elems[i-1].Text] = library.Elems[i].Text
		}
		code[fields["library_name"]] = fields["library_code"]
	}
	return code, err
}
