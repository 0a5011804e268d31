package keyset

import "os"

// A survey gets only a sample of the keys in a long list. SurveyStep is the
// number of keys that each key of the sample stands for. It is prime, so that
// the sample does not follow a pattern in the list.
const SurveyStep = 61

// surveyedKeys is the number of keys that each reading goroutine passes to the
// survey before it begins to take a sample.
const surveyedKeys = 1 << 21

// sampler chooses the keys that are passed to a survey.
type sampler struct {
	seen int // the number of keys so far, while all of them are passed on
	skip int // the number of keys to skip before the next one
}

// surveyLines passes lines to the survey, or only a sample if the list is long.
// ends holds the positions where the lines end.
func (w *worker) surveyLines(data []byte, ends []uint32) {
	s, step := &w.sample, 1
	if w.o.longList || s.seen >= surveyedKeys {
		step = SurveyStep
	} else {
		s.seen += len(ends)
	}
	i := s.skip
	for ; i < len(ends); i += step {
		from := uint32(0)
		if i > 0 {
			from = ends[i-1] + 1
		}
		if length := int(ends[i]) - int(from); length > 0 && length <= w.shortBytes { // other lines are passed to the survey elsewhere
			w.current = Key{Text: data[from:ends[i]], Count: uint64(step), Bytes: uint64(length)}
			w.survey(&w.current)
		}
	}
	s.skip = i - len(ends)
}

// longListBytes is the size of the inputs above which a survey gets only a
// sample from the beginning.
const longListBytes = 96 << 20

// sizeOf returns the total size of those inputs that are files.
func sizeOf(inputs []string) (bytes int64) {
	for _, name := range inputs {
		if info, err := os.Stat(name); err == nil && info.Mode().IsRegular() {
			bytes += info.Size()
		}
	}
	return bytes
}
