package results

import "slotbench/internal/text/gate"

// GateResult is a limit on a metric with its outcome. Package compare judges gates.
type GateResult = gate.Result
