package trial

import (
	"flag"
	"fmt"
)

var coarse bool

// DefineCoarse defines the flag -coarse, for a trial that calls Verdict. Such a trial must
// also judge a figure that holds on a busy machine: an exact count, or one that it gives
// to Roughly. Otherwise no wrong figure fails its short form.
func DefineCoarse(flags *flag.FlagSet) {
	flags.BoolVar(&coarse, "coarse", false, "fail only for figures that are plainly wrong, and print the other misses")
}

// Verdict returns err, which depends on the speed of the machine or on the length
// of the trial. With -coarse, it prints err and returns nil.
func Verdict(err error) error {
	if err != nil && coarse {
		fmt.Println("not judged:", err)
		return nil
	}
	return err
}

// roughFactor lies about midway between a right figure and one that is twice or half the
// truth, so that noise neither fails the first nor passes the second.
const roughFactor = 1.4

// Roughly returns an error if a figure is plainly wrong: more than roughFactor times the
// truth, or less than the truth divided by it. A truth that is not positive is an error
// too, since it would judge nothing.
func Roughly(name string, figure, truth float64) error {
	if truth > 0 && figure >= truth/roughFactor && figure <= truth*roughFactor {
		return nil
	}
	return fmt.Errorf("%s is plainly wrong: %.4g, and the truth is %.4g", name, figure, truth)
}
