package results

import "slotbench/internal/base/host"

// Machine is the part of a machine that a process may use: cores, CPU quota and memory.
type Machine = host.Machine

// Core is a physical core of a Machine.
type Core = host.Core
