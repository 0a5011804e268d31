package host

import (
	"os"
	"syscall"
)

// RestartWithOneMallocArena executes the program again with MALLOC_ARENA_MAX=1, if ulimit -v
// limits its address space and that variable is not set. A main function calls it first.
//
// In a program that was built with cgo, glibc reserves 64 MiB for each new thread, which Go never
// uses. That takes the room that a server has planned for its heap, and Go then ends the process.
// glibc reads the variable only when a program starts.
func RestartWithOneMallocArena() {
	const variable = "MALLOC_ARENA_MAX"
	const unlimited = ^uint64(0)
	var limit syscall.Rlimit
	if _, set := os.LookupEnv(variable); set || syscall.Getrlimit(syscall.RLIMIT_AS, &limit) != nil || limit.Cur == unlimited {
		return
	}
	if program, err := os.Executable(); err == nil {
		_ = syscall.Exec(program, os.Args, append(os.Environ(), variable+"=1")) // if it fails, the program goes on as it is
	}
}
