package endpoint

import (
	"fmt"
	"strings"
)

// ExplainLoading adds advice to Dragonfly's LOADING error, which a replaced primary
// gives for good. It returns other errors unchanged.
func ExplainLoading(err error) error {
	if !strings.Contains(err.Error(), "LOADING Dragonfly") {
		return err
	}
	return fmt.Errorf("%w (if its replica has taken over, push a configuration that says so)", err)
}
