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
// of its Result are copied into a results.Record. The program
// internal/lint/testdata/othermodule shows all steps.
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
// stage of the preload. A new placeholder needs a kind in program.go, a case in
// stream_steps.go, and its name in the table of each syntax that has it.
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
package workloads
