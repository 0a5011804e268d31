package rollbacklog

import (
	"context"
	"fmt"
	"time"

	"slotbench/targets"
	"slotbench/targets/admin"
)

// askLimit is how long a list of changes waits for a cluster.
const askLimit = 5 * time.Second

// OpenSlots asks the target which of the run's slots are still open, since the file cannot know.
// It returns a line about them, or "" if there are none. It changes nothing.
func (f *File) OpenSlots(ctx context.Context) string {
	if len(f.Changes.Slots) == 0 {
		return ""
	}
	ctx, cancel := context.WithTimeout(ctx, askLimit)
	defer cancel()
	cluster, err := f.open(ctx)
	if err != nil {
		return mayBeOpen(err)
	}
	defer cluster.Close(ctx)
	return f.openSlotsOn(ctx, cluster)
}

// openSlotsOn is OpenSlots for a caller that is connected.
func (f *File) openSlotsOn(ctx context.Context, cluster targets.Cluster) string {
	if len(f.Changes.Slots) == 0 {
		return ""
	}
	members, err := admin.Members(ctx, cluster)
	if err != nil {
		return mayBeOpen(err)
	}
	open := f.Changes.OpenSlots(members)
	if len(open) == 0 {
		return ""
	}
	return fmt.Sprintf("still open: %s, where scripts and multi-key commands can get TRYAGAIN until the repair", admin.ShortSlots(open))
}

func mayBeOpen(err error) string {
	return fmt.Sprintf("cannot tell which slots are still open: %v", err)
}
