package results

import (
	"encoding/json"
	"errors"
	"fmt"
	"time"
)

// Calibration holds the load generator's own limits on its machine, its highest
// rate and lowest latencies, and relates them to this run's figures. "loadgen
// calibrate" measures the limits against a responder that does no work.
type Calibration struct {
	File          string    `json:"file"`
	Measured      time.Time `json:"measured"`
	CeilingPerSec float64   `json:"ceiling_per_sec"` // highest rate in requests per second, in a closed loop with the same workload and clients
	FloorRate     float64   `json:"floor_rate_per_sec"`
	FloorP50US    float64   `json:"floor_p50_us"` // response time at the calibrated rate nearest to this run's
	FloorP99US    float64   `json:"floor_p99_us"`
	// FloorServiceMeanUS is the mean service time at the same rate. It is
	// null if the calibration lacks it.
	FloorServiceMeanUS *float64 `json:"floor_service_mean_us"`
	// Floors holds the response time at each calibrated rate, for at most
	// MaxCalibrationFloors rates.
	Floors []CalibrationFloor `json:"floors"`
	// HarnessShare is FloorP99US divided by this run's response p99, at
	// most 1. It is null in a closed loop, where latency depends on the
	// load generator's speed, and if the run contradicts the calibration.
	HarnessShare *float64 `json:"harness_share_of_p99"`
	Headroom     float64  `json:"headroom"`          // CeilingPerSec divided by this run's throughput
	Differs      string   `json:"differs,omitempty"` // the conditions that were different during the calibration
	// Contradicted says what the run did better than the calibration allows. The
	// calibration then describes a busier machine, and is not used.
	Contradicted string `json:"contradicted,omitempty"`
}

// Source names the calibration's file and its date.
func (c *Calibration) Source() string {
	return fmt.Sprintf("calibration of %s in %s", c.Measured.Format(time.DateOnly), c.File)
}

// CalibrationSchema is the version of the format of a CalibrationFile.
const CalibrationSchema = 1

// CalibrationFile is the file that "loadgen calibrate" writes: the load
// generator's highest rate, its response times at several rates, and the
// conditions under which it measured them.
type CalibrationFile struct {
	Schema        int                `json:"schema"`
	Measured      time.Time          `json:"measured"`
	Tool          string             `json:"tool"`
	Machine       string             `json:"machine"` // CPU model, CPUs, kernel
	Driver        string             `json:"driver"`
	Workload      string             `json:"workload"`
	WorkloadSum   string             `json:"workload_sum"` // checksum of the workload with its defaults filled in
	Nodes         int                `json:"nodes"`
	Connections   int                `json:"connections"`
	Pipeline      int                `json:"pipeline"`
	Threads       int                `json:"threads"`
	CPUs          string             `json:"client_cpus"`
	CeilingPerSec float64            `json:"ceiling_per_sec"`
	PerCPUSecond  float64            `json:"requests_per_cpu_second"`
	BusyShare     float64            `json:"busy_share"` // of the busiest worker at the highest rate; a value far below 1 means the responders were the bottleneck
	Floors        []CalibrationFloor `json:"floors"`
}

// CalibrationFloor is the response time at one rate of an open loop.
type CalibrationFloor struct {
	RatePerSec float64 `json:"rate_per_sec"`
	P50US      float64 `json:"p50_us"`
	P99US      float64 `json:"p99_us"`
	P999US     float64 `json:"p999_us"`
	Samples    int64   `json:"samples"`
	// The mean response and service times; null if unknown.
	MeanUS        *float64 `json:"mean_us"`
	ServiceMeanUS *float64 `json:"service_mean_us"`
}

// MaxCalibrationFloors is the largest number of calibrated rates in a run's
// record.
const MaxCalibrationFloors = 32

// ParseCalibration reads a CalibrationFile and checks that it can be used.
func ParseCalibration(text []byte) (*CalibrationFile, error) {
	c := new(CalibrationFile)
	if err := json.Unmarshal(text, c); err != nil {
		return nil, withLine(text, err)
	}
	switch {
	case c.Schema != CalibrationSchema:
		return nil, fmt.Errorf("schema %d: this program reads schema %d; run loadgen calibrate again", c.Schema, CalibrationSchema)
	case !(c.CeilingPerSec > 0):
		return nil, errors.New("invalid calibration: ceiling_per_sec is not above 0")
	}
	for i, floor := range c.Floors {
		if !(floor.RatePerSec > 0) || floor.P99US < 0 {
			return nil, fmt.Errorf("floors[%d]: rate_per_sec must be above 0 and p99_us must not be negative", i)
		}
	}
	return c, nil
}
