package run

import (
	"fmt"
	"os"
	"path/filepath"

	"slotbench/internal/app"
	"slotbench/internal/app/engine"
	"slotbench/results"
)

// maxCalibrationBytes is the size limit of a calibration file.
const maxCalibrationBytes = 1 << 20

// attachCalibration sets the calibration with which the run is compared. It uses
// the file given by --calibration. Without that flag, it looks in the user's
// cache folder for an earlier calibration of the same configuration.
func (s *Setup) attachCalibration() error {
	plan := &s.Plan
	if s.Calibration != "" {
		c, err := readCalibration(s.Calibration)
		if err != nil {
			return app.Usagef("--calibration: %w", err)
		}
		plan.Hooks.Calibration = func(*results.CalibrationFile) (*results.CalibrationFile, string) { return c, s.Calibration }
		return nil
	}
	plan.Hooks.Calibration = func(own *results.CalibrationFile) (*results.CalibrationFile, string) {
		path, err := CalibrationPath(own)
		if err != nil {
			return nil, ""
		}
		c, err := readCalibration(path)
		if err != nil {
			return nil, "" // there is no such file
		}
		return c, path
	}
	return nil
}

// CalibrationPath returns the path of a calibration in the user's cache folder.
func CalibrationPath(c *results.CalibrationFile) (string, error) {
	dir, err := os.UserCacheDir()
	if err != nil {
		return "", fmt.Errorf("calibration: %w: name a file with --out", err)
	}
	return filepath.Join(dir, "slotbench", engine.CalibrationName(c)), nil
}

func readCalibration(path string) (*results.CalibrationFile, error) {
	info, err := os.Stat(path)
	if err != nil {
		return nil, err
	}
	if info.Size() > maxCalibrationBytes {
		return nil, fmt.Errorf("%s: longer than %d bytes", path, maxCalibrationBytes)
	}
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	c, err := results.ParseCalibration(text)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return c, nil
}
