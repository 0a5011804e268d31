package launch

import (
	"context"
	"crypto/rand"
	"fmt"
	"slices"

	"slotbench/internal/redis/endpoint"
	"slotbench/internal/redis/slot"
	"slotbench/targets/nodes"
)

// Privacy says whether launched servers demand a password, and how they learn it.
//
// Every user of this machine can connect to the loopback interface, and can read command
// lines. So servers that will hold a user's data get a random password, in a file in their
// own folder, which only its owner can enter. The servers of a target share the password,
// and use it with each other too. Everybody else gets it from the target's Access.
type Privacy int

// The values of Privacy.
const (
	Public       Privacy = iota // no password
	ByConfigFile                // the file is the server's first argument
	ByInclude                   // the file follows --include, and overrides all other options
	ByFlagfile                  // the same with Dragonfly's --flagfile
)

// If returns p for servers that must be private, and Public for others.
func (p Privacy) If(private bool) Privacy {
	if private {
		return p
	}
	return Public
}

// passwordFile is the name of the file with the password.
const passwordFile = "password.conf"

// Begin prepares s for launching servers, which will be reached with the given options.
// It takes the place of Use.
func (s *Servers) Begin(reached nodes.Options, privacy Privacy) {
	s.Launched = true
	s.privacy = privacy
	if privacy != Public {
		reached.Password = rand.Text()
	}
	s.Use(nodes.New(reached, nil))
}

// withPassword returns the description of a server that demands the password.
func (p Privacy) withPassword(spec Spec, password string) Spec {
	const path = OwnFolder + "/" + passwordFile
	lines := "requirepass %[1]s\nmasteruser default\nmasterauth %[1]s\n"
	switch p {
	case Public:
		return spec
	case ByConfigFile:
		spec.Args = slices.Concat(spec.Args[:spec.Own], []string{path}, spec.Args[spec.Own:])
	case ByInclude:
		spec.Args = slices.Concat(spec.Args, []string{"--include", path})
	case ByFlagfile:
		lines = "--requirepass=%[1]s\n--masterauth=%[1]s\n--admin_nopass=false\n"
		spec.Args = slices.Concat(spec.Args, []string{"--flagfile=" + path})
	}
	spec.Files = map[string]string{passwordFile: fmt.Sprintf(lines, password)}
	return spec
}

// shutOutStrangers makes sure that a private server which has just started demands its password.
//
// The line "user default on nopass" outranks requirepass. CONFIG REWRITE writes it, so the
// file that a user includes may well have it. Such a server gets the password by a command.
func (s *Servers) shutOutStrangers(ctx context.Context, server slot.Node) error {
	if s.privacy == Public {
		return nil
	}
	stranger := nodes.New(nodes.Options{}, []slot.Node{server})
	defer stranger.Close()
	_, err := stranger.Do(ctx, 0, "PING")
	if endpoint.WantsPassword(err) {
		return nil
	}
	if err == nil {
		_, err = stranger.Do(ctx, 0, "ACL", "SETUSER", "default", "resetpass", ">"+s.Access().Password)
	}
	if err == nil {
		_, err = stranger.Do(ctx, 0, "CLIENT", "KILL", "USER", "default")
	}
	if err != nil {
		return fmt.Errorf("the server must demand a password, since it will hold your data: "+
			"remove the line 'user default' from its configuration (%w)", err)
	}
	return nil
}
