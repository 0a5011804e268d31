package record

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"slotbench/internal/load/recording"
)

// The SHA1 of "return 1" and so on, as SCRIPT LOAD answers.
const (
	sha1Of1 = "e0e1f9fabfc9d4800c877a703b823ac0578ff8db"
	sha1Of2 = "7f923f79fe76194c868d7e1d0820de36700eb649"
)

// recordingOf saves a recording with a log for each list of commands, whose words are separated by commas.
func recordingOf(t *testing.T, logs ...[]string) *recording.Recording {
	t.Helper()
	r := &recording.Recording{Dir: t.TempDir()}
	for i, commands := range logs {
		var log []byte
		for _, command := range commands {
			client := "a:1"
			if called, found := strings.CutPrefix(command, "lua:"); found {
				client = "lua"
				command = called
			}
			log = fmt.Appendf(log, "1700000000.000001 [0 %s] \"%s\"\n", client, strings.ReplaceAll(command, ",", `" "`))
		}
		r.Nodes = append(r.Nodes, recording.Node{Log: fmt.Sprint(i, ".log")})
		if err := os.WriteFile(r.Path(r.Nodes[i].Log), log, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if err := r.Save(); err != nil {
		t.Fatal(err)
	}
	return r
}

// addTo adds sources to the recording in a folder, and returns it as a later command finds it.
func addTo(t *testing.T, dir string, given ...Source) (*Sources, *recording.Recording) {
	t.Helper()
	r, err := recording.Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	found, err := AddSources(r, given)
	if err != nil {
		t.Fatal(err)
	}
	if r, err = recording.Open(dir); err != nil {
		t.Fatal(err)
	}
	return found, r
}

func TestLackingSources(t *testing.T) {
	one := "evalsha," + sha1Of1 + ",0"
	two := "EVALSHA_RO," + strings.ToUpper(sha1Of2) + ",0"
	for name, c := range map[string]struct {
		logs [][]string
		want []Lack
	}{
		"the most called first":    {[][]string{{one, "lua:get,a", two}, {one, "get,a"}}, []Lack{{sha1Of1, 0.5}, {sha1Of2, 0.25}}},
		"a transaction is one":     {[][]string{{"multi", one, one, "exec", "get,a"}}, []Lack{{sha1Of1, 0.5}}},
		"loaded on another node":   {[][]string{{one}, {"script,load,return 1"}}, nil},
		"sent again with its text": {[][]string{{one, "eval,return 1,0"}}, nil},
		"no SHA1":                  {[][]string{{"evalsha,../a,0", "evalsha", "script", "eval"}}, nil},
		"a function":               {[][]string{{"fcall,f,0"}}, []Lack{{anyFunction, 1}}},
		"a loaded function":        {[][]string{{"function,load,text", "fcall,f,0"}}, nil},
	} {
		if found, _ := addTo(t, recordingOf(t, c.logs...).Dir); !slices.Equal(found.Lacking, c.want) {
			t.Errorf("%s: got %v, want %v", name, found.Lacking, c.want)
		}
	}
}

func TestARecordingKeepsTheSourcesThatItCalls(t *testing.T) {
	dir := recordingOf(t, []string{"evalsha," + sha1Of1 + ",0", "fcall,f,0"}).Dir
	given := []Source{{"one.lua", "return 1\n"}, {"two.lua", "return 2"}, {"lib.lua", "#!lua name=a\n"}}
	addTo(t, dir, given...)
	found, r := addTo(t, dir, append(given, Source{"newer.lua", "#!lua name=a\n-- newer"})...)
	if len(found.Lacking) > 0 || !slices.Equal(found.Uncalled, []string{"two.lua"}) {
		t.Errorf("got %+v", found)
	}
	var texts []string
	for _, name := range slices.Concat(r.Scripts, r.Libraries) {
		text, _ := os.ReadFile(r.Path(name))
		texts = append(texts, string(text))
		if info, err := os.Stat(r.Path(name)); err != nil || info.Mode().Perm() != 0o600 {
			t.Errorf("%s is missing, or open to others: %v", name, err)
		}
	}
	if want := []string{"return 1", "#!lua name=a\n-- newer", "#!lua name=a\n"}; !slices.Equal(texts, want) {
		t.Errorf("the recording holds %q, want %q", texts, want)
	}
}

func TestAddingASourceKeepsTheRestOfTheManifest(t *testing.T) {
	r := recordingOf(t, []string{"evalsha," + sha1Of1 + ",0"})
	const manifest = `{"version":1,"nodes":[{"log":"0.log","log_bytes":9999}],"later":12345678901234567890}`
	if err := os.WriteFile(r.Path(recording.ManifestName), []byte(manifest), 0o600); err != nil {
		t.Fatal(err)
	}
	_, r = addTo(t, r.Dir, Source{"one.lua", "return 1"})
	text, _ := os.ReadFile(r.Path(recording.ManifestName))
	if len(r.Scripts) != 1 || len(r.Notices.Of(recording.CutOff)) != 1 || !strings.Contains(string(text), "12345678901234567890") {
		t.Errorf("want the script, the size of the whole log and the unknown field in %s", text)
	}
}
