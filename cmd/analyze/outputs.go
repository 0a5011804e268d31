package main

import (
	"path/filepath"
	"slices"

	"github.com/spf13/pflag"

	"slotbench/internal/app"
	"slotbench/internal/app/connflags"
	"slotbench/internal/base/outfile"
)

// outputAnnotation marks a flag that names an output. Its values are the names of the files
// in the flag's folder, or none if the flag names a file.
const outputAnnotation = "slotbench_output"

// markOutput declares that a command writes the file that a flag names or, if there are names,
// these files in the folder that it names.
func markOutput(flags *pflag.FlagSet, flag string, names ...string) {
	_ = flags.SetAnnotation(flag, outputAnnotation, names) // it fails only for a flag that does not exist
}

// outputFile is a file that a command will write.
type outputFile struct{ flag, path string }

// namedFiles holds the files that a command's flags name.
type namedFiles struct {
	inputs  []string
	outputs []outputFile
}

func filesNamedBy(flags *pflag.FlagSet) namedFiles {
	files := namedFiles{inputs: connflags.Files(flags)}
	flags.Visit(func(flag *pflag.Flag) {
		value := flag.Value.String()
		names, isOutput := flag.Annotations[outputAnnotation]
		switch {
		case flag.Name == "topology":
			files.inputs = append(files.inputs, value)
		case isOutput && len(names) == 0 && value != "-":
			files.outputs = append(files.outputs, outputFile{"--" + flag.Name, value})
		case isOutput && value != "":
			for _, name := range names {
				files.outputs = append(files.outputs, outputFile{"--" + flag.Name, filepath.Join(value, name)})
			}
		}
	})
	return files
}

// protectInputs returns a usage error if an output of the command would replace one of some
// inputs, or a file that its flags name as an input.
func (p *program) protectInputs(inputs []string) error {
	paths := slices.Clone(p.named.inputs)
	for _, input := range inputs {
		if input == "-" && p.stdin != nil {
			input = p.stdin.Name() // the shell may have redirected a file to it
		}
		paths = append(paths, input)
	}
	for _, output := range p.named.outputs {
		if err := outfile.CheckNotInput(output.flag, output.path, paths...); err != nil {
			return app.Usage(err)
		}
	}
	return nil
}
