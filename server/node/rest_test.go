package node

import (
	"encoding/json"
	"fmt"
	"net/http"
	"runtime"
	"strings"
	"testing"
	"time"

	"slotbench/internal/base/await"
	"slotbench/internal/testkit"
)

// askREST sends a request below /v1/cluster/, and returns the answer, which
// must have the given status.
func askREST(t *testing.T, addr, method, path, body string, status int) (answer map[string]any) {
	t.Helper()
	r, err := http.NewRequestWithContext(t.Context(), method, "http://"+addr+"/v1/cluster/"+path, strings.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	r.Header.Set("Content-Type", "application/json")
	r.Close = true
	response, err := http.DefaultClient.Do(r)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	if err := json.NewDecoder(response.Body).Decode(&answer); err != nil || response.StatusCode != status {
		t.Fatalf("%s %s: %s %v, %v; want status %d", method, path, response.Status, answer, err, status)
	}
	return answer
}

// allocateAndWait gives slots to a node, and returns the operation when it has ended.
func allocateAndWait(t *testing.T, addr, to string, first, last int) map[string]any {
	t.Helper()
	body := fmt.Sprintf(`{"allocations": [{"node": %q, "slot_start": %d, "slot_end": %d}]}`, to, first, last)
	id := askREST(t, addr, "POST", "slots/allocate", body, http.StatusAccepted)["operation"].(string)
	for {
		if o := askREST(t, addr, "GET", "operations/"+id, "", http.StatusOK); o["state"] != "running" {
			return o
		}
		if err := await.Pause(t.Context(), 10*time.Millisecond); err != nil {
			t.Fatal(err)
		}
	}
}

// TestCreateNamesJoinedNodes posts the list of the nodes that have joined, as
// objects, by address and by id.
func TestCreateNamesJoinedNodes(t *testing.T) {
	t.Parallel()
	addrs := startRaft(t, 2, nil)
	dial(t, addrs[0]).expect("SET foo 1", "+OK\r\n")
	listed := askREST(t, addrs[0], "GET", "nodes", "", http.StatusOK)["nodes"].([]any)
	for i, nodes := range []any{listed, addrs, []any{listed[1].(map[string]any)["id"]}} {
		body, _ := json.Marshal(map[string]any{"cluster_id": "cache", "nodes": nodes})
		answer := askREST(t, addrs[i%2], "POST", "create", string(body), http.StatusCreated)
		if answer["cluster_id"] != "cache" || len(answer["nodes"].([]any)) != 2 {
			t.Errorf("%s: %v, want the cluster cache with two nodes", body, answer)
		}
	}
	askREST(t, addrs[0], "POST", "create", fmt.Sprintf(`{"cluster_id": "other", "nodes": [%q]}`, addrs[0]), http.StatusConflict)
	if answer := askREST(t, addrs[1], "GET", "slots/5461", "", http.StatusOK); answer["owned"] != true {
		t.Errorf("%v, want a slot that the other node serves", answer)
	}
}

// TestMoveIntoFullNode moves more keys than fit. No key may be lost, and the
// operation must name the cause.
func TestMoveIntoFullNode(t *testing.T) {
	testkit.Long(t)
	const keys, valueBytes = 400, 100 << 10 // the tag b is in slot 3300, and the tag a in 15495
	addrs := startRaft(t, 2, nil)
	a, b := dial(t, addrs[0]), dial(t, addrs[1])
	allocateAndWait(t, addrs[0], addrs[1], 15495, 15495)
	awaitReply(t, b, "SET {a}0 own", "+OK")
	for i := range keys {
		a.do(fmt.Sprintf("SETRANGE {b}%d %d x", i, valueBytes))
		b.do(fmt.Sprintf("SET {a}%d own", i))
	}
	for _, policy := range []string{"allkeys-lru", "noeviction"} {
		runtime.GC() // the nodes share a heap, which counts as of the last collection
		var used int
		_, figure, _ := strings.Cut(b.do("INFO memory"), "used_memory:")
		if _, err := fmt.Sscan(figure, &used); err != nil {
			t.Fatal(err)
		}
		b.expect("CONFIG SET maxmemory-policy "+policy, "+OK\r\n")
		b.expect(fmt.Sprint("CONFIG SET maxmemory ", used+keys*valueBytes/2), "+OK\r\n")
		o := allocateAndWait(t, addrs[0], addrs[1], 3300, 3300)
		if why, _ := o["error"].(string); o["state"] != "failed" || !strings.Contains(why, addrs[1]+" is full") {
			t.Fatalf("%s: %v, want a failure that names the full node", policy, o)
		}
		awaitReply(t, b, "CLUSTER COUNTKEYSINSLOT 3300", ":0\r\n")
		b.expect("CLUSTER COUNTKEYSINSLOT 15495", fmt.Sprintf(":%d\r\n", keys))
		a.expect("DBSIZE", fmt.Sprintf(":%d\r\n", keys))
	}
	b.expect("CONFIG SET maxmemory 100gb", "+OK\r\n")
	if o := allocateAndWait(t, addrs[0], addrs[1], 3300, 3300); o["state"] != "done" {
		t.Errorf("with room: %v, want done", o)
	}
	b.expect("DBSIZE", fmt.Sprintf(":%d\r\n", 2*keys))
}
