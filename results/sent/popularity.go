package sent

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"slotbench/internal/load/popularity"
	"slotbench/results"
	"slotbench/results/tables"
)

// namedDistributions is the largest number of key distributions that the load line names.
const namedDistributions = 2

// Popularity returns how the requests are distributed over the keys. It is "" if the workload
// leaves that to the default, or if its name says it all.
func Popularity(rec *results.Record) string {
	texts, isStated := distributionsOf(rec)
	switch {
	case !isStated || slices.Equal(texts, []string{rec.Name}):
		return ""
	case len(texts) > namedDistributions:
		return fmt.Sprint(len(texts), " key distributions")
	}
	return strings.Join(texts, " and ")
}

// ChosenPopularity is Popularity if the user chose it, with --popularity or in a workload file.
// The name of a preset stands for its own.
func ChosenPopularity(rec *results.Record) string {
	chooses := func(f results.Flag) bool {
		isFile := (f.Name == "workload" || f.Name == "w") && f.Value != rec.Name
		return isFile || f.Name == "popularity"
	}
	return textIf(slices.ContainsFunc(rec.GivenFlags(), chooses), Popularity(rec))
}

// popularityName returns the kind of the workload's own distribution, with an exponent that it states.
func popularityName(rec *results.Record) string {
	fields, _ := rec.Config.Workload["popularity"].(map[string]any)
	kind, _ := fields[popularity.KindField].(string)
	if exponent, has := fields["exponent"]; has {
		return fmt.Sprint(kind, " ", exponent)
	}
	return textIf(kind != rec.Name, kind)
}

func allDistributions(rec *results.Record) any {
	texts, _ := distributionsOf(rec)
	return tables.If(len(texts) > 0, strings.Join(texts, "; "))
}

// distributionsOf returns the different key distributions of a workload in words.
// isStated reports whether any of them is written in the workload.
func distributionsOf(rec *results.Record) (texts []string, isStated bool) {
	for _, user := range popularityUsers(rec) {
		fields, _ := user["popularity"].(map[string]any)
		if len(fields) == 0 {
			fields, _ = rec.Config.Workload["popularity"].(map[string]any)
		}
		isStated = isStated || len(fields) > 0 || user["hot"] != nil
		text := popularity.Fields(fields).String()
		if user["hot"] != nil {
			text += popularity.WithHotKeys
		}
		if !slices.Contains(texts, text) {
			texts = append(texts, text)
		}
	}
	return texts, isStated
}

// drawnKey matches the placeholders for which a command line draws a key.
var drawnKey = regexp.MustCompile(`\{(key|n)[:}]`)

// popularityUsers returns the families of a workload, or those of its command lines that draw keys.
func popularityUsers(rec *results.Record) (users []map[string]any) {
	families, _ := rec.Config.Workload["families"].([]any)
	for _, item := range families {
		family, _ := item.(map[string]any)
		users = append(users, family)
	}
	commands, _ := rec.Config.Workload["commands"].(map[string]any)
	lines, _ := commands["send"].([]any)
	for _, item := range lines {
		line, _ := item.(map[string]any)
		if drawnKey.MatchString(fmt.Sprint(line["command"], line["transaction"], line["iteration"])) {
			users = append(users, line)
		}
	}
	return users
}
