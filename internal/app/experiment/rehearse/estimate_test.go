package rehearse

import "testing"

// simulate moves equal slots until a time, and returns the history and the time that all would take.
func simulate(slots int, each Volume, start, until float64, takes func(slot int) float64) (c history, all float64) {
	all = start
	for i := range slots {
		if all += takes(i); all <= until {
			c.add(all, each)
		}
	}
	return c, all
}

func TestEstimateFindsThePlantedTime(t *testing.T) {
	const slots = 4000
	each := Volume{Slots: 1, Keys: 500, Bytes: 100_000}
	for name, c := range map[string]struct {
		start float64 // what the big keys take
		takes func(int) float64
	}{
		"steady":         {2, func(int) float64 { return 0.1 }},
		"big keys first": {40, func(int) float64 { return 0.1 }},
		"slow start":     {2, func(i int) float64 { return max(0.05, 0.5-float64(i)/100) }},
		"pauses":         {2, func(i int) float64 { return 0.05 + 4*float64(1-min(1, i%50)) }},
		"all measured":   {2, func(int) float64 { return 0.001 }},
	} {
		measured, want := simulate(slots, each, c.start, c.start+60, c.takes)
		d, ok := measured.estimate(slots * each.work())
		if !ok || !near(d.best, want, 0.12) || d.low > want || d.high < want || d.high > 2.5*d.low {
			t.Errorf("%s: %+v, %t; want %.0f s", name, d, ok, want)
		}
	}
}

func TestUnsteadyMovesWidenTheRange(t *testing.T) {
	each := Volume{Slots: 1}
	width := func(takes func(int) float64) float64 {
		c, _ := simulate(4000, each, 0, 60, takes)
		d, _ := c.estimate(4000 * each.work())
		return d.high / d.low
	}
	steady, unsteady := width(func(int) float64 { return 0.1 }), width(func(i int) float64 { return 0.02 + 0.3*float64(i/100%2) })
	if steady > 1.35 || unsteady < 2 {
		t.Errorf("high/low is %.2f for steady moves, and %.2f for unsteady ones", steady, unsteady)
	}
}

func TestOneStepHasNoSpeed(t *testing.T) {
	var c history
	if _, ok := c.estimate(1); ok {
		t.Error("there is an estimate although nothing has moved")
	}
	c.add(3, Volume{Slots: 1})
	c.add(3.001, Volume{Slots: 1})
	if d, ok := c.estimate(Volume{Slots: 100}.work()); ok {
		t.Errorf("one atomic step gave %+v", d)
	}
}

func TestNetworkDelay(t *testing.T) {
	if got := (duration{best: 100, low: 90, high: 110, throttled: 30}).over(50); got != (duration{best: 120, low: 110, high: 160}) {
		t.Errorf("with 30 s of waiting, a delay of 50 s gives %+v", got)
	}
}

// A sample moves in ten steps of 0.2 s and 1 ms a slot. The real cluster takes two.
func TestAtomicStepsOfTheSampleDoNotCount(t *testing.T) {
	c := history{steps: 10, smallSteps: []progress{{0.203, Volume{Slots: 3}.work()}}}
	for step := range c.steps {
		c.add(0.3*float64(step+1), Volume{Slots: 100})
	}
	work := Volume{Slots: 4000}.work()
	d, _ := c.estimate(work)
	if got, want := c.inSteps(d, work, 2, 0.05).best, 4+2*0.25; !near(got, want, 0.001) {
		t.Errorf("got %v s, want %v", got, want)
	}
}
