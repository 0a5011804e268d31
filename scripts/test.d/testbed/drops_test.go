package testbed

// In these rows a command times out while the link is down. It must not arrive after the clean-up.
var dropRows = []row{
	{name: "analyze balance over a link that drops", rights: "balance --apply", on: only(cluster), ci: cluster, changes: "^slots ", check: func(s *site) {
		const line = balance + " --strategy key-by-key"
		s.dryRun(line)
		deliver := s.DropAt("MIGRATING", 1)
		s.says(s.start(line+" --apply").wait(1), "the slot was closed")
		deliver()
	}},
	{name: "loadgen run over a link that drops", rights: "loadgen run, " + anyWorkload, on: only(cluster), ci: cluster, check: droppedWrite("")},
	{name: "loadgen run with go-redis over a link that drops", rights: "loadgen run, " + anyWorkload, on: only(cluster), ci: cluster,
		check: droppedWrite("--driver go-redis")},
}

func droppedWrite(flags string) func(*site) {
	return func(s *site) {
		deliver := s.DropAt("belated", 5) // the first three check the permissions
		out := s.start("loadgen run URL CONSENT --command 'APPEND {key} belated' --keys 30 --rate 30 --warmup 0s -c 3 -n 30 --allow-eviction " + flags).end()
		s.says(out, "Verdict")
		deliver()
	}
}
