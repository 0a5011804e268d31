// Package workloads decides which requests a load sends, and when. Presets and
// YAML files specify the keys, the values, the mix of operations and the
// arrival times. The package generates fully encoded commands. The same seed
// gives the same bytes, apart from the times that the caller's [Clock] tells. The
// package opens no socket, reads no clock of its own and starts no goroutine.
//
// # Use
//
// [Load] a preset or a file, call [Spec.Compile], and draw requests from
// [Workload.Stream]. A results.Recorder counts the finished requests, and the fields
// of its Result are copied into a results.Record.
//
// # Design
//
// A file has one of two syntaxes. Operations work on families, which declare the
// names and types of keys; their commands are forms. Command lines are sent as
// they are written, and declare nothing. Each syntax has a front end, and all
// that follows is shared:
//
//	operations      form.go, form_compile.go ─┐              ┌─ stream*.go     requests
//	families        preload.go ───────────────┼─▶ program.go ┼─ preload.go     stages
//	command lines   line_*.go ────────────────┘              └─ footprint*.go  memory
//
// A program is a list of requests, a request a list of commands, and a command a
// list of steps, one for each argument. The load is a program, and so is each
// stage of the preload.
//
// # Invariants
//
//   - A file and a seed give the same bytes in every version, so the order in
//     which a stream draws random numbers is part of the format. TestDigests pins it.
//   - A Workload never changes after Compile. All state is in the streams.
//   - The bytes of a preloaded key do not depend on the number of parts.
//   - Making a request allocates nothing once the buffers have grown.
//
// # Adding a preset or a placeholder
//
// A preset is a YAML file in workloads/presets, with its source, the published numbers and its
// differences from them, its name in a group of workloads.go, and a row in preset_server_test.go.
// Then run "go test ./workloads -rewrite"; "scripts/trials presets" runs all of them on the reference
// or a real cluster. A placeholder is a kind in program.go, a case in stream_steps.go, and its
// name in form.go, line_syntax.go or both.
//
// # Adding a key distribution
//
//  1. Add a row to the table Kinds in internal/load/popularity/kinds.go: the name, the
//     parameters with their defaults and ranges, their words in reports, and an example.
//     Validation, the help of --popularity, the line "Load:" and the CSV read that table.
//  2. Write popularity_NAME.go, with a type that implements the interface distribution, and an
//     init function that adds it to implementations. popularity_exponential.go is a short model. If
//     the kind ranks its keys, it is a rankedDistribution. random.go has the random draws.
//  3. Add a row to the table in docs/reference/workload-keys.md, and run scripts/docs-reference.
//
// A parameter is a field of [Popularity] (popularityspec.go), which the row names as a file does. Kinds share these
// fields, and each has its own default and range, so use one that fits, such as exponent, mean
// or stddev. Only if none does, add a field; it needs no other code, but its name stays for good.
// A field of 0 counts as not given, unless it is a pointer, as exponent and mean are.
//
// "go test ./workloads -run EveryDistribution" compares the new kind's draws with its weights.
package workloads
