package distributed

import (
	"context"

	"slotbench/internal/load/request"
	"slotbench/targets"
)

// Connect opens one machine's connections for its next load, if its driver can do that.
func Connect(ctx context.Context, driver request.Driver, connections, threads int) {
	switch driver := driver.(type) {
	case threadsConnector:
		driver.ConnectThreads(ctx, connections, threads)
	case targets.Connector:
		driver.Connect(ctx, connections)
	}
}

// threadsConnector is a targets.Connector whose connections belong to threads.
type threadsConnector interface {
	ConnectThreads(ctx context.Context, connections, threads int)
}
