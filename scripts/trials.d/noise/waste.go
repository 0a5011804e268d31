package noise

import (
	"bytes"
	"context"
	_ "embed"
	"fmt"
	"math"
	"os"
	"path/filepath"

	"slotbench/scripts/trials.d/trial"
)

// plantedWaste is the share of CPU time that the wasteful server uses in addition.
const plantedWaste = 0.3

//go:embed testdata/wasteful.c
var wastefulSource []byte

// wastefulServer returns the command line of a server that needs plantedWaste more CPU
// time for the same work.
func wastefulServer(ctx context.Context, dir string, server []string) ([]string, error) {
	source, library := filepath.Join(dir, "wasteful.c"), filepath.Join(dir, "wasteful.so")
	if err := os.WriteFile(source, wastefulSource, 0o644); err != nil {
		return nil, err
	}
	if _, err := trial.Run(ctx, "cc", "-O2", "-shared", "-fPIC", fmt.Sprint("-DWASTE=", plantedWaste), "-o", library, source, "-ldl"); err != nil {
		return nil, err
	}
	return append([]string{"env", "LD_PRELOAD=" + library}, server...), nil
}

// checkWaste measures the planted waste without loadgen. It sends the same pipelines to
// both servers alternately, and compares their CPU times in /proc/PID/stat.
func checkWaste(ctx context.Context, plain, wasteful []string) error {
	const (
		rounds    = 4000
		pipeline  = 500
		tolerance = 0.07
	)
	var servers [2]*trial.Instance
	for i, command := range [][]string{plain, wasteful} {
		server, err := trial.Serve(ctx, command, []int{0})
		if err != nil {
			return err
		}
		defer server.Close()
		servers[i] = server
	}
	frames := bytes.Repeat([]byte("*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$1\r\nv\r\n"), pipeline)
	for i := 0; i < 2*rounds && ctx.Err() == nil; i++ {
		if err := servers[i%2].Write(frames); err != nil {
			return err
		}
		for range pipeline {
			if _, err := servers[i%2].Client.Next(); err != nil {
				return err
			}
		}
	}
	var seconds [2]float64
	for i, server := range servers {
		var err error
		if seconds[i], _, err = server.Usage(); err != nil {
			return err
		}
	}
	waste := seconds[1]/seconds[0] - 1
	fmt.Printf("by /proc/PID/stat, the planted server needs %.0f %% more CPU time (%.2f s and %.2f s)\n", 100*waste, seconds[0], seconds[1])
	if math.Abs(waste-plantedWaste) > tolerance {
		return fmt.Errorf("the planted waste is not %.0f %%", 100*plantedWaste)
	}
	return ctx.Err()
}
