package run

import (
	"errors"
	"os"
	"slices"
	"strings"

	"slotbench/internal/app"
	"slotbench/internal/app/engine"
	"slotbench/internal/app/run/client"
	"slotbench/internal/base/lists"
	"slotbench/internal/load/request"
	"slotbench/internal/redis/endpoint"
	"slotbench/internal/redis/slot"
	"slotbench/targets"
	"slotbench/targets/library"
	"slotbench/targets/wire"
)

// If --driver begins with execDriver, the rest is the command line of a program
// that sends the load.
const execDriver = "exec:"

// checkLibrary returns an error for options that client libraries do not
// support.
func (s *Setup) checkLibrary() (err error) {
	names, _ := library.Names()
	switch {
	case s.Client.Driver == engine.DriverWire && len(s.Client.Args) > 0:
		return app.Usagef("--driver-option is for client libraries, not for --driver %s", s.Client.Driver)
	case s.Client.Driver == engine.DriverWire:
		return nil
	case s.Client.Driver == engine.DriverGoRedis:
		s.Plan.LibraryOptions, err = s.Client.LibraryOptions()
		return err
	case strings.HasPrefix(s.Client.Driver, execDriver) && len(Words(s.Client.Driver[len(execDriver):])) == 0:
		return app.Usagef("--driver %s: want a command, such as 'exec:node mine.js'", s.Client.Driver)
	case !strings.HasPrefix(s.Client.Driver, execDriver) && !slices.Contains(names, s.Client.Driver):
		return app.Usagef("--driver %q: want wire, go-redis, %s, or exec:COMMAND", s.Client.Driver, strings.Join(names, ", "))
	case s.WaitReplicas > 0:
		return app.Usagef("--wait-replicas with --driver %s: only the default driver sends WAIT to the node that has the write", s.Client.Driver)
	case s.Client.Spin == "on":
		return app.Usagef("--spin on: only the default driver spins")
	case s.Agents.Shared():
		return app.Usagef("--join, --listen with --driver %s: agents use wire or go-redis", s.Client.Driver)
	}
	s.Plan.LibraryOptions, err = s.Client.LibraryOptions()
	s.Plan.HidesRedirects = true
	if !s.Plan.SelfTimed { // the cost is measured at chosen rates
		s.Plan.Hooks.LibraryCost = s.libraryCost
	}
	return err
}

// openLibrary returns a driver that sends the load through a client library.
func (s *Setup) openLibrary(access targets.Access, t *slot.Topology) (request.Driver, error) {
	if !access.Cluster {
		access.Reach = nil // a library resolves a host name itself
	}
	switch form, _ := endpoint.FormOf(s.System.Target); {
	case form.Sentinel:
		return nil, app.Usage(errors.New("only the wire and go-redis drivers support Sentinel"))
	case access.DB != 0:
		return nil, app.Usage(errors.New("only the wire and go-redis drivers support a database other than 0"))
	case slices.ContainsFunc(access.Addrs, slot.IsSocket):
		return nil, app.Usage(errors.New("only the wire and go-redis drivers support unix sockets"))
	}
	options := library.Options{
		Name: s.Client.Driver, CPUs: s.clientCPUs, Processes: s.Plan.Threads, Clients: s.Plan.Connections * s.Plan.Pipeline,
		GoneAfter: s.goneAfter(), TimedGoneAfter: s.timedGoneAfter(),
		Settings: library.Settings{
			Addrs: access.Addrs, Cluster: access.Cluster && !s.standalone, Username: access.Username, Password: access.Connection().Current().Password,
			RESP: s.Client.RESP, TimeoutMS: max(1, s.Client.Timeout.Milliseconds()), Pipeline: s.Plan.Pipeline,
			Given: givenFlags(&s.typed, s.Plan.Pipeline, access),
		},
	}
	set := &options.Settings
	set.Options = s.Plan.LibraryOptions
	set.Replies = s.Plan.Hooks.LibraryCost != nil && s.Plan.Workload.ChecksAnswers()
	var err error
	if options.Dir, err = os.Getwd(); err != nil {
		return nil, err
	}
	if text, own := strings.CutPrefix(s.Client.Driver, execDriver); own {
		options.Command = Words(text)
	} else if options.Command, err = library.Command(s.Client.Driver); err != nil {
		return nil, err
	}
	if access.Reads != nil {
		set.ReadFrom = string(access.Reads.From)
	}
	if set.Map, err = client.AddressMap(s.Plan.Cluster, access, t); err != nil {
		return nil, err
	}
	if !access.Cluster {
		set.Addrs = lists.Map(access.Addrs, access.Dial)
	}
	if access.TLS != nil {
		files, err := s.System.TLS.Absolute()
		if err != nil {
			return nil, err
		}
		set.TLS = &library.TLS{
			CA: files.CA, Cert: files.Cert, Key: files.Key,
			ServerName: access.TLS.ServerName, NamePerNode: access.NamePerNode, SkipVerify: access.TLS.InsecureSkipVerify,
		}
	}
	if options.Filler, err = wire.New(access, t, s.wireOptions(len(t.Nodes), engine.RolePause)); err != nil {
		return nil, err
	}
	driver, err := library.New(t, options)
	if _, refused := errors.AsType[library.Refusal](err); refused {
		return nil, app.Usage(err)
	}
	if err != nil {
		return nil, err
	}
	if flags := driver.Unconfirmed(); len(flags) > 0 && !s.costsLibrary {
		s.runner.Progress.Say(`warning: the driver may ignore %s: its first line has no "follows" (see loadgen help client-libraries)`,
			strings.Join(flags, ", "))
	}
	return driver, nil
}

// givenFlags returns the flags that a client library must follow, because the
// user gave them. For all others, the library keeps its own default.
func givenFlags(typed *Options, pipeline int, access targets.Access) []string {
	secure := access.TLS != nil
	flags := []string{}
	for flag, given := range map[string]bool{
		"--resp":            typed.Client.RESP != 0,
		"--timeout":         typed.Client.Timeout != 0,
		"--pipeline":        pipeline > 1,
		"--read-from":       access.Reads != nil,
		"--map":             access.Reach != nil && access.Cluster,
		"--tls-ca":          secure && typed.System.TLS.CA != "",
		"--tls-cert":        secure && typed.System.TLS.Cert != "",
		"--tls-server-name": secure && typed.System.TLS.ServerName != "",
		"--tls-skip-verify": secure && typed.System.TLS.SkipVerify,
	} {
		if given {
			flags = append(flags, flag)
		}
	}
	slices.Sort(flags)
	return flags
}
