package compat

import (
	"fmt"
	"slices"
	"strings"

	"github.com/goccy/go-yaml"

	"slotbench/internal/text/shell"
	"slotbench/workloads"
)

// Script returns shell commands that write the workloads into files, and run each
// with the given flags of loadgen run. The runs after the first get later as well. These
// flags may give consent that holds only if the first run was not refused, so a run that fails
// ends the script.
func Script(specs []*workloads.Spec, flags, later []string) (string, error) {
	var script strings.Builder
	var files, runs []string
	for i, spec := range specs {
		text, err := yaml.MarshalWithOptions(spec, yaml.IndentSequence(true))
		if err != nil {
			return "", err
		}
		if _, err := workloads.Parse(spec.Name, text); err != nil {
			return "", fmt.Errorf("the workload does not fit into a file: %w", err)
		}
		file := spec.Name + ".yaml"
		if slices.Contains(files, file) {
			file = fmt.Sprintf("%s-%d.yaml", spec.Name, i+1)
		}
		files = append(files, file)
		words := append([]string{"loadgen", "run", "-w", file}, flags...)
		if i > 0 {
			words = append(words, later...)
		}
		fmt.Fprintf(&script, "cat > %s <<'END'\n%sEND\n", shell.Word(file), text)
		runs = append(runs, shell.Join(words))
	}
	return script.String() + strings.Join(runs, " &&\n") + "\n", nil
}
