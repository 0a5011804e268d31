package main

import (
	"cmp"
	"io"
	"os"
	"strings"

	"github.com/spf13/pflag"

	"slotbench/internal/app"
	"slotbench/internal/app/connflags"
	"slotbench/internal/app/run"
	"slotbench/internal/redis/endpoint"
)

// splitSide splits an argument of copy, such as 'URL --password-file FILE', into the name
// of the side and its login. The side's own flags outrank the common ones.
func splitSide(role, text string, common endpoint.Credentials) (name string, login endpoint.Credentials, err error) {
	words := run.Words(text)
	hasFlags := len(words) > 1 && strings.HasPrefix(words[1], "-")
	if _, err := os.Stat(text); err == nil || !hasFlags { // paths may have blanks
		return text, common, nil
	}
	var own endpoint.Credentials
	flags := pflag.NewFlagSet(role, pflag.ContinueOnError)
	flags.SetOutput(io.Discard)
	connflags.RegisterCredentials(flags, &own)
	const form = "want 'URL --password-file FILE', and --user NAME if there is one; other flags go outside the quotes"
	if err := flags.Parse(words[1:]); err != nil {
		return "", login, app.Usagef("%s: %s: %s", role, endpoint.RemoveSecrets(err.Error(), words), form)
	}
	if flags.NArg() > 0 {
		return "", login, app.Usagef("%s: %s", role, form)
	}
	if err := own.Check(endpoint.AddScheme(words[0])); err != nil {
		return "", login, app.Usagef("%s: %w", role, err)
	}
	login = common
	if own.HasPassword() {
		login = own
	}
	login.User = cmp.Or(own.User, common.User)
	return words[0], login, nil
}
