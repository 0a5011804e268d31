package results

import (
	"fmt"

	"github.com/HdrHistogram/hdrhistogram-go"
)

// Histogram decodes a histogram of times in nanoseconds from a record. It
// returns nil for "", which stands for no sample.
func Histogram(text string) (*hdrhistogram.Histogram, error) {
	if text == "" {
		return nil, nil
	}
	h, err := hdrhistogram.Decode([]byte(text))
	if err != nil {
		return nil, fmt.Errorf("histogram: %w", err)
	}
	return h, nil
}

// encodeHistogram returns a histogram in the form of the record: HDR V2,
// compressed, in base64. It returns "" if the histogram is empty.
func encodeHistogram(h *hdrhistogram.Histogram) string {
	if h.TotalCount() == 0 {
		return ""
	}
	text, _ := h.Encode(hdrhistogram.V2CompressedEncodingCookieBase) // cannot fail: the format is valid, and the output is memory
	return string(text)
}
