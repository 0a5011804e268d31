package goredis

import "slotbench/internal/load/request"

// lane is a part of an open loop's streams, with the clients that send them. Its
// free clients take turns to wait for the next request. Lanes share nothing, so
// that the turn is no limit on a machine with many CPUs.
type lane struct {
	turn  chan struct{} // a client has the turn while its token is in the channel
	feed  *request.Feed // belongs to the client that has the turn
	alarm *alarm        // so does this
}

// A request waits for a free client of its own lane, even if another lane has one.
// So a load has no more lanes than it needs, and each has many clients.
const (
	laneCPUs       = 8 // number of CPUs that one turn can keep busy
	minLaneClients = 16
)

// laneCount returns the number of lanes for a load. All get the same number of
// streams.
func laneCount(load request.Load, cpus int) int {
	n := max(1, min(cpus/laneCPUs, load.Connections/minLaneClients))
	if load.Threads > 0 {
		n = min(n, load.Threads)
	}
	for len(load.Streams)%n != 0 {
		n--
	}
	return n
}

// openLanes divides a load among n lanes. The caller must close them.
func openLanes(load request.Load, n int) (lanes []lane, err error) {
	for _, feed := range request.NewFeeds(load, n) {
		l := lane{turn: make(chan struct{}, 1), feed: feed}
		if l.alarm, err = newAlarm(); err != nil {
			closeLanes(lanes)
			return nil, err
		}
		lanes = append(lanes, l)
	}
	return lanes, nil
}

func closeLanes(lanes []lane) {
	for _, l := range lanes {
		l.alarm.close()
	}
}
