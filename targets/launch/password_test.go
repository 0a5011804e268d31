package launch

import (
	"strings"
	"testing"
)

func TestPasswordIsInNoArgument(t *testing.T) {
	for _, privacy := range []Privacy{ByConfigFile, ByInclude, ByFlagfile} {
		spec := privacy.withPassword(Spec{Own: 1, Args: []string{"node", "--port", "1"}}, "secret")
		line := strings.Join(spec.Args, " ")
		if strings.Contains(line, "secret") || !strings.Contains(line, passwordFile) || spec.Args[0] != "node" {
			t.Errorf("privacy %d: the arguments are %q", privacy, spec.Args)
		}
		if strings.Count(spec.Files[passwordFile], "secret") != 2 {
			t.Errorf("privacy %d: the file has %q, want requirepass and masterauth", privacy, spec.Files[passwordFile])
		}
	}
}
