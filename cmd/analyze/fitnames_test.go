package main

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"slotbench/internal/base/lists"
	"slotbench/internal/load/request"
	"slotbench/internal/testkit"
	"slotbench/workloads"
)

// monitorLog writes commands into a log. Each is a list of words.
func monitorLog(t *testing.T, commands [][]string) string {
	t.Helper()
	var log []byte
	for i, words := range commands {
		log = fmt.Appendf(log, "%d.%03d000 [0 a:1]", 1_700_000_000+i/1000, i%1000)
		for _, word := range words {
			log = fmt.Appendf(log, " %q", word)
		}
		log = append(log, '\n')
	}
	path := filepath.Join(t.TempDir(), "log")
	if err := os.WriteFile(path, log, 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// fittedLoad returns the names of a fitted file's families, and the beginning of what it sends.
func fittedLoad(t *testing.T, file string) (names []string, sent []byte) {
	t.Helper()
	spec, err := workloads.Parse("fitted", []byte(file))
	if err != nil {
		t.Fatal(err)
	}
	w, err := spec.Compile(workloads.Options{Streams: 1})
	if err != nil {
		t.Fatal(err)
	}
	for _, source := range []request.Source{w.Preload(0, 1), w.Stream(0)} {
		var r request.Request
		for i := 0; i < 2000 && source.Next(&r); i++ {
			sent = append(sent, r.Frame...)
		}
	}
	return lists.Map(spec.Families, func(f workloads.Family) string { return f.Name }), sent
}

func TestFitNamesFamiliesOnlyWithConsent(t *testing.T) {
	keys := "key,bytes,type,num_elements\n"
	var commands [][]string
	for i := range 200 {
		basket := fmt.Sprintf("basket:%d", i)
		profile := fmt.Sprintf("customer:%08d:profile", i)
		keys += fmt.Sprintf("%s,60,hash,3\n%s,90,string,1\nbasket:%d,60,set,3\n", basket, profile, 200+i)
		commands = append(commands, []string{"HGETALL", basket}, []string{"GET", profile}, []string{"SET", fmt.Sprintf("visitor:%d", i), "1"})
	}
	args := []string{"fit", "-", monitorLog(t, commands)}

	private, messages := analyzeOK(t, keys, args...)
	for _, word := range []string{"basket", "customer", "profile", "visitor"} {
		if strings.Contains(private+messages, word) {
			t.Errorf("%q is shown without --key-names", word)
		}
	}
	order := lists.Map([]string{"operations", "run", "families", "slot_tables"}, func(field string) int {
		return strings.Index(private, "\n"+field+":\n")
	})
	if order[0] < 0 || !slices.IsSorted(order) || strings.Index(private, " slots: ") < order[3] {
		t.Errorf("want the operations first and the slots last:\n%s", private)
	}

	named, _ := analyzeOK(t, keys, append(args, "--key-names")...)
	names, sent := fittedLoad(t, named)
	if want := []string{"basket:<int>", "basket:<int>#2", "customer:<int>:profile", "visitor:<int>"}; !slices.Equal(names, want) {
		t.Errorf("the families are %q, want %q", names, want)
	}
	if _, want := fittedLoad(t, private); !bytes.Equal(sent, want) {
		t.Error("--key-names changes the load")
	}
}

// A pattern can be any text, and YAML gives many texts a meaning.
func TestFitNamesFamiliesAfterAnyPattern(t *testing.T) {
	testkit.Long(t)
	for _, key := range []string{
		"", " ", "null", "~", "true", "-", "- a", "?", "? a", "a: b", "a:", "a #b", "*a", "&a", "!a", "|", "{a}", "[a]", "<<", ".inf", "---",
		"'", `"`, `a\`, "%s", "a\nb", "a\tb ", "\xff\x00", strings.Repeat("é:", 300),
	} {
		file, _ := analyzeOK(t, "", "fit", "--key-names", monitorLog(t, [][]string{{"SET", key, "v"}, {"GET", key}}))
		if names, _ := fittedLoad(t, file); len(names) != 1 || len(names[0]) > 60 {
			t.Errorf("%q gives the families %q", key, names)
		}
	}
}
