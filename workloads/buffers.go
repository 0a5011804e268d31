package workloads

import (
	"slices"
	"strings"

	"slotbench/internal/load/request"
	"slotbench/internal/redis/keyspec"
)

func readsValues(verb string) bool { return keyspec.Of(verb).Is(keyspec.ReturnsValues) }

// ReplyBytes estimates the mean size of a reply of the load. It counts only replies
// that consist of single values; the size of a range or of a whole collection
// depends on what the server holds.
func (w *Workload) ReplyBytes() (bytes float64) {
	for _, p := range w.load.picks {
		for _, call := range p.calls() {
			bytes += p.share * call.replyValues * p.familyOf(call).valueBytes()
		}
	}
	return bytes
}

// ValueBytes returns the mean size of the values in the keys that the load uses, or 0 if the
// workload writes no value.
func (w *Workload) ValueBytes() (bytes float64) {
	if w.HasCommands() && !w.spec.drawsValues() {
		return 0
	}
	for _, p := range w.load.picks {
		for _, call := range p.calls() {
			bytes += p.share * p.familyOf(call).valueBytes()
			break // the first stands for its request
		}
	}
	return bytes
}

// drawsValues reports whether a command line of the load or the preload has a generated value.
func (s *Spec) drawsValues() bool {
	lines := slices.Clone(s.Commands.Send)
	for _, stage := range s.Preload {
		lines = append(lines, stage.Send...)
	}
	return slices.ContainsFunc(lines, func(l Line) bool { return strings.Contains(strings.Join(l.texts(), " "), "{value}") })
}

// RequestBytes estimates the mean size of a request of the load, and of the preload's
// largest part.
func (w *Workload) RequestBytes() (load, preload float64) {
	if w.Preloaded() > 0 {
		for i := range w.families {
			preload = max(preload, meanFrameBytes(w.Preload(int(w.families[i].first), int(w.keys))))
		}
	}
	for i, stage := range w.PreloadStages() {
		if !stage.Once {
			preload = max(preload, meanFrameBytes(w.Stage(i, 0, 1)))
		}
	}
	if !w.HasCommands() {
		return meanFrameBytes(w.Stream(0)), preload
	}
	stream := w.newStream(w.load, 0)
	for i := range w.load.picks { // a line may have clients of its own, so one stream does not show the mix
		stream.own = &w.load.picks[i]
		stream.next = nil
		load += stream.own.share * float64(len(stream.own.request.chain())) * meanFrameBytes(stream)
	}
	return load, preload
}

// meanFrameBytes returns the mean size of a source's first requests.
func meanFrameBytes(source request.Source) float64 {
	var r request.Request
	bytes, count := 0, 0
	for ; count < footprintSamples && bytes < footprintBytes && source.Next(&r); count++ {
		bytes += len(r.Frame)
	}
	return float64(bytes) / float64(max(1, count))
}
