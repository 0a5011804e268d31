package rehearse

import (
	"cmp"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"slotbench/internal/base/lists"
	"slotbench/internal/redis/endpoint"
	"slotbench/internal/redis/slot"
	"slotbench/internal/text/shell"
	"slotbench/targets"
)

// unknownAddress stands for a node of a cluster that is known only from files.
const unknownAddress = "HOST:PORT"

// setCommands sets the commands that carry out the plan in a file. None holds a password.
func (r *Report) setCommands(from *source, file string, strategy targets.Strategy, access []string) {
	addr := unknownAddress
	for i, n := range from.owners.Nodes {
		if n.Host != "" && r.Nodes[i].SlotsAfter > 0 {
			addr = n.Addr()
			break
		}
	}
	url := "redis://" + addr
	if u, err := endpoint.Parse(from.url); err == nil {
		url = endpoint.Redacted(from.url)
		r.NeedsPassword = u.Password != ""
		if u.Username != "" && !slices.Contains(access, "--user") {
			access = append([]string{"--user", u.Username}, access...)
		}
	}
	words := append([]string{analyzeProgram(), "balance", url, "--apply", "--strategy", string(strategy), "--plan", file}, access...)
	r.Command = shell.Join(words)
	if r.isPushed() { // redis-cli cannot add or remove its nodes
		return
	}
	cli := shell.Join(append([]string{"redis-cli"}, redisCLIWords(url, access)...))
	r.CLINeedsPassword = r.NeedsPassword || slices.Contains(access, "--password-file")
	r.Before = paced(r.joinCommands(cli, shell.Word(addr)))
	for _, n := range r.Nodes {
		if n.leaves() {
			ids := append(lists.Map(n.replicas, func(replica slot.Node) string { return replica.ID }), n.id)
			for _, id := range ids {
				id = cmp.Or(id, "ID_OF_"+strings.ToUpper(strings.ReplaceAll(n.Name, " ", "_")))
				r.After = append(r.After, fmt.Sprintf("%s --cluster del-node %s %s", cli, shell.Word(addr), shell.Word(id)))
			}
		}
	}
}

// joinCommands returns the commands that add the new primaries to the cluster at addr. Each
// primary without slots gets its replicas too, so that no moved key is ever without a copy.
func (r *Report) joinCommands(cli, addr string) (commands []string) {
	replicas := lists.ValueOr(r.Source.Replicas, r.Rehearsal.Replicas)
	var newPrimaries, newReplicas int
	for _, n := range r.Nodes {
		id := shell.Word(n.id)
		switch {
		case n.New:
			newPrimaries++
			commands = append(commands, fmt.Sprintf("%s --cluster add-node NEW%d:PORT %s", cli, newPrimaries, addr))
			id = fmt.Sprintf(`"$(%s -u redis://NEW%d:PORT cluster myid)"`, cli, newPrimaries)
		case n.SlotsBefore > 0 || n.SlotsAfter == 0 || r.Source.Replicas == nil:
			continue
		}
		for range replicas - len(n.replicas) {
			newReplicas++
			commands = append(commands, fmt.Sprintf("%s --cluster add-node REPLICA%d:PORT %s --cluster-slave --cluster-master-id %s", cli, newReplicas, addr, id))
		}
	}
	return commands
}

// gossipWait lets all nodes hear of a new one. Until then, redis-cli refuses to add the next.
const gossipWait = " && sleep 5"

// paced returns commands that add nodes, with a wait after each but the last: analyze balance
// waits by itself.
func paced(commands []string) []string {
	commands = slices.Clone(commands)
	for i := range len(commands) - 1 {
		commands[i] += gossipWait
	}
	return commands
}

// redisCLIFlags holds redis-cli's name for each of our flags that it has too.
var redisCLIFlags = map[string]string{"--user": "--user", "--tls-ca": "--cacert", "--tls-cert": "--cert", "--tls-key": "--key", "--tls-server-name": "--sni"}

// redisCLIWords returns the flags with which redis-cli connects as our programs do with a URL and flags.
func redisCLIWords(url string, access []string) (words []string) {
	if strings.HasPrefix(url, "rediss:") {
		words = append(words, "--tls")
	}
	for i, word := range access {
		if flag, has := redisCLIFlags[word]; has && i+1 < len(access) {
			words = append(words, flag, access[i+1])
		} else if word == "--tls-skip-verify" {
			words = append(words, "--insecure")
		}
	}
	return words
}

// analyzeProgram returns the word that starts analyze: its name if the shell finds it, or
// else its path if it lies next to this program.
func analyzeProgram() string {
	name := shell.Program("analyze")
	self, err := os.Executable()
	if err != nil {
		return name
	}
	sibling := filepath.Join(filepath.Dir(self), name)
	own, err := os.Stat(sibling)
	if err != nil || own.IsDir() {
		return name
	}
	if path, err := exec.LookPath(name); err == nil {
		if found, err := os.Stat(path); err == nil && os.SameFile(own, found) {
			return name
		}
	}
	return sibling
}
