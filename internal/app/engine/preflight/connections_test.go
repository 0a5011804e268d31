package preflight_test

import (
	"testing"

	"slotbench/internal/redis/serverinfo"
)

func TestConnectionsOfASearch(t *testing.T) {
	cache := func(limit int64) situation {
		return situation{holds: usersKey, memory: memory{used: mb, limit: limit, policy: "allkeys-lru"}}
	}
	for name, c := range map[string]struct {
		situation
		maxClients int64
		want       int
	}{
		"half of the free clients":           {situation{}, 500, 200},
		"too few for a step":                 {situation{}, 250, 50},
		"an unknown limit, and others' keys": {situation{holds: usersKey}, -1, 50},
		"memory for some":                    {cache(24 * mb), 500, 100},
		"memory for no more":                 {cache(8 * mb), 500, 50},
	} {
		t.Run(name, func(t *testing.T) {
			run := c.run(t, c.start(t))
			run.AllowData = true
			run.Connections = 50
			run.RaisesConnections = true
			run.Target.Before[0].Clients = 100
			run.Target.Before[0].MaxClients = c.maxClients
			statement := must(run.State(t.Context()))
			if got := statement.Connections(); got != c.want || statement.Refusal() != nil {
				t.Errorf("%d connections, want %d; refusal: %v", got, c.want, statement.Refusal())
			}
		})
	}
}

func TestALoadLeavesAnApplicationAConnection(t *testing.T) {
	shared := situation{holds: usersKey}
	for name, c := range map[string]struct {
		situation
		maxClients        int64
		searches, refused bool
	}{
		"all free connections":      {situation: shared, maxClients: 150, refused: true},
		"all, with the observers":   {situation: shared, maxClients: 152, refused: true},
		"one is left":               {situation: shared, maxClients: 153},
		"an unknown limit":          {situation: shared, maxClients: -1},
		"a search, which goes back": {situation: shared, maxClients: 130, searches: true},
		"an empty server":           {maxClients: 150},
	} {
		t.Run(name, func(t *testing.T) {
			run := c.run(t, c.start(t))
			run.AllowData = true
			run.Connections = 50
			run.RaisesConnections = c.searches
			run.Target.Before[0].Clients = 100
			run.Target.Before[0].MaxClients = c.maxClients
			if refusal := must(run.State(t.Context())).Refusal(); (refusal != nil) != c.refused {
				t.Errorf("the refusal is %v", refusal)
			}
		})
	}
}

func TestLinksAndLibrariesAtMaxClients(t *testing.T) {
	for name, c := range map[string]struct {
		maxClients      string // of which 20 are taken
		library, event  bool
		pool            int
		refused, warned bool
	}{
		"none is left":                {maxClients: "72", refused: true},
		"one is left":                 {maxClients: "73"},
		"an event leaves none":        {maxClients: "76", event: true, refused: true},
		"an event leaves one":         {maxClients: "77", event: true},
		"a library may leave none":    {maxClients: "72", library: true, warned: true},
		"a library leaves one":        {maxClients: "73", library: true},
		"a pool of one would fit":     {maxClients: "24", library: true, warned: true},
		"not even a pool of one fits": {maxClients: "23", library: true, refused: true},
		"a known pool leaves none":    {maxClients: "52", library: true, pool: 30, refused: true},
		"a known pool leaves one":     {maxClients: "53", library: true, pool: 30},
		"the limit is unknown":        {library: true},
		"fewer calls than that pool":  {maxClients: "73", library: true, pool: 100},
	} {
		t.Run(name, func(t *testing.T) {
			shared := situation{holds: usersKey}
			run := shared.run(t, shared.start(t))
			run.AllowData = true
			run.Connections = 50
			run.UsesLibrary = c.library
			run.LibraryPool = c.pool
			if c.event {
				run.Target.About.Mode = "cluster"
				run.Events = []string{"at=1s failover node=0"}
			}
			info := serverinfo.Info{"maxclients": c.maxClients, "connected_clients": "7", "cluster_connections": "10", "connected_slaves": "3"}
			reported := info.Stats(0)
			node := &run.Target.Before[0]
			node.MaxClients = reported.MaxClients
			node.Clients = reported.Clients
			node.BusLinks = reported.BusLinks
			node.Copies = reported.Copies
			statement := must(run.State(t.Context()))
			if refusal := statement.Refusal(); (refusal != nil) != c.refused {
				t.Errorf("the refusal is %v", refusal)
			}
			if warnings := statement.ConnectionWarnings(); (len(warnings) > 0) != c.warned {
				t.Errorf("the warnings are %q", warnings.Texts())
			}
			if spare := statement.SpareConnections(); c.maxClients == "" && spare > 0 {
				t.Errorf("the run may open %d connections that it does not need", spare)
			}
		})
	}
}
