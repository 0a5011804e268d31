package main

import (
	"fmt"
	"reflect"
	"testing"

	"slotbench/internal/redis/peer"
)

func TestRealNodesStandBesideAssumedOnes(t *testing.T) {
	url := startCluster(t, 2, someKeys(100))
	plain, assumed := keysReport(t, "", url), keysReport(t, "", url, "--nodes=3,6")
	if a := assumed.Actual; a == nil || !reflect.DeepEqual(a.Nodes, plain.Nodes) || !reflect.DeepEqual(a.Skew, plain.Skew) {
		t.Errorf("got %+v, want the nodes %+v", a, plain.Nodes)
	}
	if !assumed.Assumed || len(assumed.Nodes) != 3 || plain.Actual != nil {
		t.Errorf("%d assumed nodes; without --nodes, actual is %+v", len(assumed.Nodes), plain.Actual)
	}
}

func TestRealServersStandBesideAssumedNodes(t *testing.T) {
	var urls, dumps []string
	for i, keys := range []int{10, 30} {
		s := dialServer(t, peer.Start(t))
		s.lua(fmt.Sprintf("for i = 1, %d do r('SET', 'object:' .. (%d + 2 * i), 'v') end", keys, 1000+i))
		urls = append(urls, s.url)
		dumps = append(dumps, s.save())
	}
	for _, inputs := range [][]string{urls, dumps} {
		expect(t, append([]string{"keys"}, inputs...), "(assumed)", "2 servers, with a real skew of 1.500 by keys", "75.0 %")
	}
	if r := keysReport(t, "", urls[0]+"/0", urls[0]+"/1"); r.Actual != nil {
		t.Errorf("two databases pass for servers: %+v", r.Actual)
	}
}
