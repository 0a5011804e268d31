package plane

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"

	"slotbench/internal/redis/slot"
	"slotbench/server/internal/raft"
)

// control imitates a cluster that decides at once. It moves slots when
// finishMoves is called.
type control struct {
	mu       sync.Mutex
	state    *raft.State
	why      string
	minority bool
	stopped  map[string]string // why nodes do not serve, by id
}

func newControl() *control {
	return &control{state: raft.NewState("c0", slot.DefaultCount, 15000, raft.Node{ID: "n1", Port: 7001})}
}

func (c *control) decide(command raft.Command) (uint64, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.minority {
		return 0, context.DeadlineExceeded
	}
	command.ID, command.Since, command.AtMillis = c.state.Decisions+1, c.state.Decisions, 1_700_000_000_000
	next, answer := c.state.Apply(&command)
	c.state = next
	return answer.Operation, answer.Err()
}

func (c *control) View() raft.View {
	c.mu.Lock()
	defer c.mu.Unlock()
	return raft.View{State: c.state, Self: "n1", Leader: "n1", Voters: []string{"n1"}, Why: c.why}
}

func (c *control) Refresh(context.Context) error {
	if c.minority {
		return errors.New("no majority")
	}
	return nil
}

func (c *control) Probe(_ context.Context, n raft.Node) string { return c.stopped[n.ID] }

func (c *control) AddNode(_ context.Context, addr string) error {
	host, port, _ := strings.Cut(addr, ":")
	_, err := c.decide(raft.Command{Join: &raft.Node{ID: "n" + port[len(port)-1:], Host: host, Port: 7000 + int(port[len(port)-1]-'0')}})
	return err
}

func (c *control) RemoveNode(_ context.Context, id string) (uint64, error) {
	return c.decide(raft.Command{Remove: &raft.Remove{Node: id}})
}

func (c *control) Allocate(_ context.Context, wanted []raft.Allocation) (uint64, error) {
	return c.decide(raft.Command{Allocate: &raft.Allocate{Wanted: wanted}})
}

func (c *control) Create(ctx context.Context, creation raft.Creation) error {
	_, err := c.decide(raft.Command{Rename: &raft.Rename{Name: creation.Name}})
	for _, addr := range creation.Nodes {
		if !strings.HasSuffix(addr, ":7001") {
			err = errors.Join(err, c.AddNode(ctx, addr))
		}
	}
	return err
}

// finishMoves completes all moves. It then removes the nodes that were waiting
// to leave.
func (c *control) finishMoves(t *testing.T) {
	for _, m := range c.View().Moves {
		if _, err := c.decide(raft.Command{Take: &raft.Take{Move: m.Name(), Node: m.Target}}); err != nil {
			t.Fatal(err)
		}
	}
	for _, n := range c.View().Nodes {
		if c.View().MayLeave(n.ID) {
			if _, err := c.decide(raft.Command{Drop: &raft.Drop{Node: n.ID}}); err != nil {
				t.Fatal(err)
			}
		}
	}
}

// ask sends a request, and returns the status, the body and the headers of the
// answer.
func ask(t *testing.T, handler http.Handler, method, path, body string, headers ...string) (int, map[string]any, http.Header) {
	t.Helper()
	r := httptest.NewRequest(method, path, strings.NewReader(body))
	r.Host = "127.0.0.1:7001"
	r.Header.Set("Content-Type", "application/json")
	for i := 0; i < len(headers); i += 2 {
		if headers[i] == "Host" {
			r.Host = headers[i+1]
			continue
		}
		r.Header.Set(headers[i], headers[i+1])
	}
	w := httptest.NewRecorder()
	handler.ServeHTTP(w, r)
	answer := map[string]any{}
	if err := json.Unmarshal(w.Body.Bytes(), &answer); err != nil {
		t.Fatalf("%s %s: %v in %q", method, path, err, w.Body)
	}
	return w.Code, answer, w.Header()
}

func noPassword() string { return "" }

func noHosts() []string { return nil }

// TestCreateAllocateRemove creates a cluster, distributes its slots, looks up a
// slot, and removes a node.
func TestCreateAllocateRemove(t *testing.T) {
	c := newControl()
	api := NewREST(RESTConfig{Control: c, Password: noPassword, Hosts: noHosts})
	expect := func(method, path, body string, status int, want string) map[string]any {
		t.Helper()
		code, answer, _ := ask(t, api, method, path, body)
		text, _ := json.Marshal(answer)
		if code != status || !strings.Contains(string(text), want) {
			t.Fatalf("%s %s: %d %s, want %d with %s", method, path, code, text, status, want)
		}
		return answer
	}
	expect("GET", "/v1/cluster/nodes", "", 200, `"host":"127.0.0.1"`)
	expect("POST", "/v1/cluster/create", `{"cluster_id":"cache","nodes":["127.0.0.1:7001","127.0.0.1:7002","127.0.0.1:7003"]}`, 201, `"cluster_id":"cache"`)
	thirds := `{"allocations":[{"node":"127.0.0.1:7001","slot_start":0,"slot_end":5460},
		{"node":"localhost:7002","slot_start":5461,"slot_end":10922},{"node":"n3","slot_start":10923,"slot_end":16383}]}`
	href := expect("POST", "/v1/cluster/slots/allocate", thirds, 202, "operation")["href"].(string)
	if again := expect("POST", "/v1/cluster/slots/allocate", thirds, 202, "operation")["href"]; again != href {
		t.Errorf("the repeated request returned operation %v; want %v, as the first did", again, href)
	}
	expect("GET", href, "", 200, `"state":"running"`)
	c.finishMoves(t)
	expect("GET", href, "", 200, `"slots_moved":10923,"state":"done"`)
	expect("GET", "/v1/cluster/slots/6000", "", 200, `"node":"127.0.0.1:7002","node_id":"n2","owned":true,"slot":6000`)
	expect("GET", "/v1/cluster/slots", "", 200, `{"node":"127.0.0.1:7003","node_id":"n3","owned":true,"slot_end":16383,"slot_start":10923}`)
	expect("GET", "/v1/cluster/health", "", 200, `"status":"ok"`)

	c.stopped = map[string]string{"n2": "it is stopped"}
	expect("GET", "/v1/cluster/slots/5461", "", 200, `"node":"127.0.0.1:7002","node_id":"n2","owned":false`)
	expect("GET", "/v1/cluster/slots", "", 200, `"owned":false,"slot_end":10922,"slot_start":5461,"why":"it is stopped"`)
	expect("GET", "/v1/cluster/slots/5460", "", 200, `"owned":true`)

	removal := expect("DELETE", "/v1/cluster/nodes/n2", "", 202, "operation")["href"].(string)
	c.finishMoves(t)
	expect("GET", removal, "", 200, `"state":"done"`)
	expect("DELETE", "/v1/cluster/nodes/n2", "", 202, `"href":"`+removal+`"`)
	if nodes := expect("GET", "/v1/cluster/nodes", "", 200, "")["nodes"].([]any); len(nodes) != 2 {
		t.Errorf("%d nodes are left, want 2", len(nodes))
	}
	c.why = "the leader does not answer"
	expect("GET", "/v1/cluster/health", "", 503, "the leader does not answer")
}

// TestKeyslots compares the conversion of slot numbers with the hashes of keys.
func TestKeyslots(t *testing.T) {
	for count := slot.MinCount; count <= slot.MaxCount; count *= 2 {
		c := &control{state: raft.NewState("c0", count, 15000, raft.Node{ID: "n1", Port: 7001})}
		api := NewREST(RESTConfig{Control: c, Password: noPassword, Hosts: noHosts})
		for i := range 20 {
			key := fmt.Append(nil, "key:", i)
			_, answer, _ := ask(t, api, "GET", fmt.Sprint("/v1/cluster/slots/", count.Of(key)), "")
			named, want := answer["keyslots"].(map[string]any), float64(slot.Of(key))
			if named["slot_start"].(float64) > want || named["slot_end"].(float64) < want {
				t.Fatalf("%d slots: %v, want keyslot %v within it", count, answer, want)
			}
			if _, explained := answer["slot_numbering"]; explained == (count == slot.DefaultCount) {
				t.Fatalf("%d slots: %v, want slot_numbering only if the numbers differ", count, answer)
			}
		}
	}
}

func TestWrongRequests(t *testing.T) {
	c := newControl()
	api := NewREST(RESTConfig{Control: c, Password: noPassword, Hosts: noHosts})
	for _, test := range []struct {
		method, path, body string
		status             int
		want               string
	}{
		{"GET", "/v1/cluster/nothing", "", 404, "openapi.json"},
		{"PUT", "/v1/cluster/nodes", "", 405, "GET, HEAD, POST"},
		{"GET", "/v1/cluster/slots/16384", "", 404, "slots 0 to 16383"},
		{"GET", "/v1/cluster/slots/-1", "", 404, "no slot -1"},
		{"GET", "/v1/cluster/operations/7", "", 404, "no operation 7"},
		{"DELETE", "/v1/cluster/nodes/n9", "", 404, "n9"},
		{"DELETE", "/v1/cluster/nodes/n1", "", 409, "the only one"},
		{"POST", "/v1/cluster/create", "", 400, "empty"},
		{"POST", "/v1/cluster/create", `{"cluster_id":"x"}`, 400, "required"},
		{"POST", "/v1/cluster/create", `{"cluster_id":"x","nodes":["a"]}`, 400, "want host:port"},
		{"POST", "/v1/cluster/create", `{"cluster_id":"x","nodes":["127.0.0.1:7002"],"slot_count":1000}`, 400, "power of two"},
		{"POST", "/v1/cluster/create", `{"cluster_id":"x","nodes":[]} x`, 400, "after the first value"},
		{"POST", "/v1/cluster/slots/allocate", `{"allocations":[]}`, 400, "at least one"},
		{"POST", "/v1/cluster/slots/allocate", `{"allocations":[{"node":"n1","slot_start":0}]}`, 400, "allocation 1: node, slot_start and slot_end"},
		{"POST", "/v1/cluster/slots/allocate", `{"allocations":[{"node":"n1","slot_start":5,"slot_end":4}]}`, 400, "not a range"},
		{"POST", "/v1/cluster/slots/allocate", `{"allocations":[{"node":"127.0.0.1:1","slot_start":0,"slot_end":4}]}`, 404, "allocation 1: no node"},
		{"POST", "/v1/cluster/slots/allocate", `{"allocation":[]}`, 400, "unknown field"},
		{"POST", "/v1/cluster/slots/allocate", `{"allocations":"` + strings.Repeat("x", maxBodyBytes) + `"}`, 413, "larger than"},
	} {
		code, answer, _ := ask(t, api, test.method, test.path, test.body)
		text, _ := answer["error"].(string)
		if code != test.status || !strings.Contains(text, test.want) {
			t.Errorf("%s %s %.60s: %d %q, want %d with %q", test.method, test.path, test.body, code, text, test.status, test.want)
		}
		if _, hasExample := answer["want"]; hasExample != (code == 400) {
			t.Errorf("%s %s %.60s: response includes an example body = %v; want one only with status 400", test.method, test.path, test.body, hasExample)
		}
	}
	c.minority = true
	if code, answer, _ := ask(t, api, "POST", "/v1/cluster/nodes", `{"node":"127.0.0.1:7002"}`); code != 504 {
		t.Errorf("adding a node without a majority: got %d %v; want 504", code, answer)
	}
	if code, answer, _ := ask(t, api, "GET", "/v1/cluster/nodes", ""); code != 200 || answer["current"] != false {
		t.Errorf("listing nodes without a majority: got %d %v; want 200 with current=false", code, answer)
	}
}

func TestGuard(t *testing.T) {
	api := NewREST(RESTConfig{Control: newControl(), Password: func() string { return "secret" }, Hosts: func() []string { return []string{"cache.example"} }})
	const basic = "Basic ZGVmYXVsdDpzZWNyZXQ=" // default:secret
	for _, test := range []struct {
		status  int
		headers []string
	}{
		{200, []string{"Authorization", basic}},
		{200, []string{"Authorization", "Bearer secret"}},
		{200, []string{"Authorization", basic, "Host", "localhost:7001"}},
		{200, []string{"Authorization", basic, "Host", "[::1]:7001"}},
		{200, []string{"Authorization", basic, "Host", "CACHE.example"}},
		{401, nil},
		{401, []string{"Authorization", "Bearer secre"}},
		{403, []string{"Authorization", basic, "Host", "site.example:7001"}},
		{403, []string{"Authorization", basic, "Origin", "https://site.example"}},
		{403, []string{"Authorization", basic, "Origin", "null"}},
		{403, []string{"Authorization", basic, "Sec-Fetch-Site", "cross-site"}},
	} {
		if code, answer, _ := ask(t, api, "GET", "/v1/cluster/health", "", test.headers...); code != test.status {
			t.Errorf("%q: %d %v, want %d", test.headers, code, answer, test.status)
		}
	}
	code, _, _ := ask(t, api, "POST", "/v1/cluster/create", "{}", "Authorization", basic, "Content-Type", "text/plain")
	if code != http.StatusUnsupportedMediaType {
		t.Errorf("POST with Content-Type text/plain: got status %d; want 415", code)
	}
}

// TestDescription checks that the OpenAPI description lists exactly the routes
// that exist.
func TestDescription(t *testing.T) {
	_, answer, _ := ask(t, NewREST(RESTConfig{Control: newControl(), Password: noPassword, Hosts: noHosts}), "GET", "/v1/openapi.json", "")
	var described []string
	for path, methods := range answer["paths"].(map[string]any) {
		for method := range methods.(map[string]any) {
			described = append(described, strings.ToUpper(method)+" "+path)
		}
	}
	slices.Sort(described)
	if answered := slices.Sorted(maps.Keys((&api{}).routes())); !slices.Equal(described, answered) {
		t.Errorf("the OpenAPI description lists\n%q\nbut the routes are\n%q", described, answered)
	}
}
