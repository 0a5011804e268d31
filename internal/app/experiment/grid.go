package experiment

import (
	"math/rand/v2"

	"slotbench/internal/base/lists"
)

// Order returns the order in which the points of a grid are measured, given the
// numbers of systems and settings.
type Order func(systems, settings int) []Place

// Place is the place of a point in its grid.
type Place struct{ System, Setting int }

// Grid returns a point for each system under each setting.
func Grid[S, T, P any](systems []S, settings []T, order Order, point func(S, T) P) []P {
	return lists.Map(order(len(systems), len(settings)), func(at Place) P { return point(systems[at.System], settings[at.Setting]) })
}

// BySystem measures a system under all settings before the next system.
func BySystem(systems, settings int) (places []Place) {
	for system := range systems {
		for setting := range settings {
			places = append(places, Place{system, setting})
		}
	}
	return places
}

// InBlocks measures all systems under a setting, in a new random order, before the next setting.
// Gradual drift in the machine's performance thus affects all systems alike.
func InBlocks(seed uint64) Order {
	return func(systems, settings int) (places []Place) {
		random := rand.New(rand.NewPCG(seed, orderStream))
		for setting := range settings {
			for _, system := range random.Perm(systems) {
				places = append(places, Place{system, setting})
			}
		}
		return places
	}
}

// orderStream selects a separate random stream for the run order, so that the
// order is independent of other uses of the same seed.
const orderStream = 0x6f72646572
