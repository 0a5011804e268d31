package main

import (
	"context"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"slotbench/internal/app/run/agents"
)

func newAgent(p *program) *cobra.Command {
	var link agents.Link
	var name string
	cmd := &cobra.Command{
		Use:   "agent",
		Short: "Send part of the load of a run on another machine",
		Long: `agent makes this machine one of several that send one load. It waits for runs
that are started with --join or --listen, sends its part, and waits for the next
one until it is interrupted.

The machines meet at a NATS server: an existing one (--join), or one that
loadgen itself runs on any of them (--listen). Beyond one machine, the link is
always encrypted: --listen needs a token or certificates, and an existing server
needs tls://. All machines need the same version of loadgen.`,
		Example: `  # on the machine that starts the run
  loadgen run --listen 127.0.0.1:4222 --agents 2

  # twice, on load machines
  loadgen agent --join nats://127.0.0.1:4222`,
		Args: noArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if ctx := cmd.Context(); ctx.Err() != nil {
				return context.Cause(ctx)
			}
			return agents.Serve(cmd.Context(), link, name, p.progress.Say)
		},
	}
	f := cmd.Flags()
	f.SortFlags = false
	registerLink(f, &link)
	f.StringVar(&name, "name", "", "name of this agent in reports (default: the machine's name)")
	return cmd
}

func registerLink(f *pflag.FlagSet, o *agents.Link) {
	f.StringVar(&o.Join, "join", "", "`URL` of the NATS server over which load machines work together, such as nats://HOST:4222 or tls://HOST:4222")
	f.StringVar(&o.Listen, "listen", "", "run that NATS server within this process, at `HOST:PORT`")
	f.StringVar(&o.Token, "token", "", "secret `text` that all load machines share, of at least 16 random characters (default: the variable "+agents.TokenVariable+")")
	f.StringVar(&o.CA, "link-ca", "", "`file` with the certificates to trust between load machines; with any --link-… flag, TLS is required")
	f.StringVar(&o.Cert, "link-cert", "", "`file` with this machine's certificate")
	f.StringVar(&o.Key, "link-key", "", "`file` with this machine's key")
}
