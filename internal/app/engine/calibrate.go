package engine

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"math"
	"strings"
	"time"

	"slotbench/internal/app/engine/machine"
	"slotbench/internal/base/buildinfo"
	"slotbench/internal/text/human"
	"slotbench/results"
	"slotbench/results/assess"
)

// The loads of a calibration. A calibration measures the ceiling, the highest
// rate of the load generator itself, and the floor, its lowest latencies.
const (
	DefaultCalibration = time.Second // duration of each load
	calibrationWarmup  = 300 * time.Millisecond
	// The floor is measured this many times; the lowest result counts, because other work on the
	// machine only raises it.
	floorRounds = 3
	// A run may beat its calibration by this factor without contradicting it.
	calibrationTolerance = 1.1
)

// floorShares lists the shares of the ceiling at which the floor is measured.
var floorShares = []float64{0.02, 0.05, 0.1, 0.2, 0.4, 0.6, 0.8}

// Calibrate measures the limits and latencies of the load generator itself. The
// session's target must be null responders, which do no work. length is the
// duration of each load.
func Calibrate(ctx context.Context, s *Session, length time.Duration) (*results.CalibrationFile, error) {
	out := s.e.calibrationConfig()
	out.Measured = time.Now()
	before := machine.ReadUsage()
	closed, err := s.Trial(ctx, ClosedLoop, 0, length)
	if err != nil {
		return nil, err
	}
	if closed.CPUSeconds == 0 { // only Linux tells that of single threads
		closed.CPUSeconds = machine.ReadUsage().SelfSince(before).Seconds()
	}
	if closed.Totals.Errors > 0 {
		return nil, fmt.Errorf("%d of %d requests failed (%s): the responder does not support the workload",
			closed.Totals.Errors, closed.Totals.Requests, assess.ErrorKinds(closed.Totals.ErrorKinds))
	}
	out.CeilingPerSec = closed.Totals.OpsPerSec
	if closed.CPUSeconds > 0 {
		out.PerCPUSecond = float64(closed.Totals.Requests) / closed.CPUSeconds
	}
	for _, share := range closed.BusyShare {
		out.BusyShare = max(out.BusyShare, share)
	}
	for round := range floorRounds {
		for i, share := range floorShares {
			rate := max(1, math.Floor(share*out.CeilingPerSec))
			t, err := s.Trial(ctx, rate, calibrationWarmup, length)
			if err != nil {
				return nil, err
			}
			l := t.Totals.Response
			floor := results.CalibrationFloor{RatePerSec: rate, P50US: l.P50, P99US: l.P99, P999US: l.P999, Samples: l.Count,
				MeanUS: &l.Mean, ServiceMeanUS: &t.Totals.Service.Mean}
			switch {
			case round == 0:
				out.Floors = append(out.Floors, floor)
			case floor.P99US < out.Floors[i].P99US:
				out.Floors[i] = floor
			}
		}
	}
	return out, nil
}

// calibrationConfig returns a calibration that describes this run's
// configuration, but has no results. It holds only the values that affect
// results.
func (e *engine) calibrationConfig() *results.CalibrationFile {
	fields := specMap(e.workload.Spec())
	delete(fields, "prefix") // it changes with every run on an attached target
	delete(fields, "phases") // only a phase's rate matters, and func calibrated compares rates separately
	sum := sha256.Sum256(mustJSON(fields))
	env := e.rec.Environment
	c := &results.CalibrationFile{
		Schema: results.CalibrationSchema, Tool: buildinfo.Version(), Driver: e.Driver,
		Machine:  fmt.Sprintf("%s, %d CPUs, %s %s", env.CPUModel, env.CPUs, env.OS, env.Kernel),
		Workload: e.Name, WorkloadSum: hex.EncodeToString(sum[:8]),
		Nodes: len(e.target.Topology.Nodes), Connections: e.shape.connections, Pipeline: e.Pipeline, Threads: e.Threads, CPUs: e.ClientCPUs,
		Floors: []results.CalibrationFloor{},
	}
	if e.coordinator != nil {
		c.Machine += fmt.Sprintf(", %d agents", e.driver.Workers())
	}
	return c
}

// CalibrationName returns the file name of a calibration. The name contains a
// hash of everything that affects the results.
func CalibrationName(c *results.CalibrationFile) string {
	text := fmt.Sprintf("%s|%s|%s|%d|%d|%d|%d|%s", c.Machine, c.Driver, c.WorkloadSum, c.Nodes, c.Connections, c.Pipeline, c.Threads, c.CPUs)
	sum := sha256.Sum256([]byte(text))
	return "calibration-" + hex.EncodeToString(sum[:6]) + ".json"
}

// applyCalibration compares the run with its calibration, and adds the
// comparison to the record.
func (e *engine) applyCalibration() {
	if e.Hooks.Calibration == nil {
		return
	}
	own := e.calibrationConfig()
	if c, path := e.Hooks.Calibration(own); c != nil {
		e.rec.Calibration = calibrated(c, own, path, e.rec)
	}
}

// calibrated compares a run's record with the calibration c, which was read
// from path. own describes the run's own configuration.
func calibrated(c, own *results.CalibrationFile, path string, rec *results.Record) *results.Calibration {
	out := &results.Calibration{File: path, Measured: c.Measured, CeilingPerSec: c.CeilingPerSec, Differs: calibrationDiffers(c, own),
		Floors: c.Floors[:min(len(c.Floors), results.MaxCalibrationFloors)]}
	if rec.Totals.OpsPerSec > 0 {
		out.Headroom = c.CeilingPerSec / rec.Totals.OpsPerSec
	}
	rate := cmp.Or(rec.Config.RatePerSec, rec.Totals.OpsPerSec)
	nearest := math.Inf(1) // smallest distance so far between the run's rate and a rate of the calibration
	for _, floor := range c.Floors {
		if d := math.Abs(math.Log(floor.RatePerSec / rate)); rate > 0 && d < nearest {
			nearest = d
			out.FloorRate = floor.RatePerSec
			out.FloorP50US = floor.P50US
			out.FloorP99US = floor.P99US
			out.FloorServiceMeanUS = floor.ServiceMeanUS
		}
	}
	out.Contradicted = contradiction(out, &rec.Totals)
	if p99 := rec.Totals.Response.P99; out.Contradicted == "" && !rec.Totals.AtSaturation && p99 > 0 && out.FloorRate > 0 {
		out.HarnessShare = new(min(1, out.FloorP99US/p99))
	}
	return out
}

// contradiction says what a run did better than its calibration allows, or returns "".
func contradiction(c *results.Calibration, t *results.Totals) string {
	const text = "the run's %s of %s is below the floor of %s"
	switch l := t.Response; {
	case t.OpsPerSec > calibrationTolerance*c.CeilingPerSec:
		return fmt.Sprintf("the run's %s are above the ceiling of %s", human.Ops(t.OpsPerSec), human.Ops(c.CeilingPerSec))
	case l.Count == 0 || t.AtSaturation:
	case c.FloorP99US > calibrationTolerance*l.P99:
		return fmt.Sprintf(text, "p99", human.Micros(l.P99), human.Micros(c.FloorP99US))
	case c.FloorP50US > calibrationTolerance*l.P50:
		return fmt.Sprintf(text, "p50", human.Micros(l.P50), human.Micros(c.FloorP50US))
	}
	return ""
}

// calibrationDiffers lists the values that differ between a calibration and
// this run's configuration. It returns "" if they agree.
func calibrationDiffers(c, own *results.CalibrationFile) string {
	var names []string
	for _, row := range []struct {
		name   string
		differ bool
	}{
		{"machine", c.Machine != own.Machine}, {"driver", c.Driver != own.Driver},
		{"workload", c.WorkloadSum != own.WorkloadSum}, {"nodes", c.Nodes != own.Nodes},
		{"connections", c.Connections != own.Connections}, {"pipeline", c.Pipeline != own.Pipeline},
		{"threads", c.Threads != own.Threads}, {"CPUs", c.CPUs != own.CPUs},
	} {
		if row.differ {
			names = append(names, row.name)
		}
	}
	return strings.Join(names, ", ")
}
