//go:build !unix

package library

import (
	"context"
	"errors"
	"time"

	"slotbench/internal/load/request"
)

var errSystem = errors.New("drivers that run as separate processes need a Unix system; use --driver go-redis")

type process struct{ greeting Greeting }

func startProcess(*Options, int) (*process, error) { return nil, errSystem }

func (p *process) cpu() time.Duration { return -1 }

func (p *process) close() error { return nil }

// Run returns an error, because this system is not supported.
func (d *Driver) Run(context.Context, request.Load) (request.Tally, error) {
	return request.Tally{}, errSystem
}
