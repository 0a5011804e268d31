package aof

import (
	"bytes"
	"slices"
	"strings"
	"testing"

	"slotbench/internal/redis/keyspec"
	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/rdb"
	"slotbench/internal/redis/resp"
)

// No write of a real server may pass in silence: it has a handler, only deletes its keys, or is
// named as unfollowed. The tests of package keyset compare the handlers with servers.
func TestEveryWriteIsFollowedOrNamed(t *testing.T) {
	peer.Each(t, peer.Servers, func(t *testing.T, s *peer.Server) {
		const flags, subcommands = 2, 9
		writes := 0
		for _, command := range peer.Dial(t, s.Start(t)).Value("COMMAND").Elems {
			for _, row := range append(command.Elems[subcommands].Elems, command) {
				name := strings.ToUpper(strings.Replace(row.Elems[0].Text, "|", " ", 1))
				isWrite := slices.ContainsFunc(row.Elems[flags].Elems, func(flag resp.Value) bool { return flag.Text == "write" })
				if !isWrite || strings.HasPrefix(name, "FUNCTION ") { // functions are no keys
					continue
				}
				writes++
				if !isFollowedOrNamed(name) {
					t.Errorf("%s is neither followed nor named", name)
				}
			}
		}
		if writes < 100 {
			t.Errorf("the server lists only %d writes", writes)
		}
	})
}

func isFollowedOrNamed(name string) bool {
	args := bytes.Fields([]byte(name + " 1 1 1 STREAMS 1 1")) // 1 serves as a key, and as their number
	spec := keyspec.Find(args)
	if spec == nil {
		return false
	}
	if _, handled := handlers[spec.Name]; handled {
		return true
	}
	s := NewKeyspace()
	s.Select(0)
	s.put(0, []byte("1"), key{kind: rdb.String})
	s.Do(spec, &Command{Args: args})
	_, remains := s.find([]byte("1"))
	return !remains || s.Unfollowed()[spec.Name] == 1
}

func TestIdempotentAddsAreNamed(t *testing.T) {
	for command, want := range map[string]uint64{"XADD s IDMP p 7 * f v": 1, "XADD s IDMPAUTO p * f v": 1, "XADD s 1-1 IDMP v": 0} {
		args := bytes.Fields([]byte(command))
		s := NewKeyspace()
		s.Select(0)
		s.Do(keyspec.Find(args), &Command{Args: args})
		if got := s.Unfollowed()["XADD IDMP"]; got != want {
			t.Errorf("%s is named %d times, want %d", command, got, want)
		}
	}
}
