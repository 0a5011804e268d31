package fanout

import (
	"context"
	"errors"
	"fmt"
	"io"
	"testing"
	"testing/synctest"
	"time"
)

func TestEachNodeHasItsOwnTimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const silent = 2 * maxAtOnce
		began := time.Now()
		answers, err := Map(t.Context(), make([]int, 3*maxAtOnce), 3*time.Second, func(ctx context.Context, i, _ int) (int, error) {
			if i == silent {
				<-ctx.Done()
				return i, ctx.Err()
			}
			time.Sleep(2 * time.Second)
			return i, ctx.Err()
		})
		if took := time.Since(began); took != (2+2+3)*time.Second {
			t.Errorf("three rounds took %v", took)
		}
		if fmt.Sprint(err) != context.DeadlineExceeded.Error() {
			t.Errorf("got %v, want one timeout", err)
		}
		for i, answer := range answers {
			if answer != i {
				t.Fatalf("node %d has the answer of %d", i, answer)
			}
		}
	})
}

func TestManyErrorsAreCountedAndKept(t *testing.T) {
	err := Each(t.Context(), make([]int, 100), NoTimeout, func(_ context.Context, i, _ int) error {
		if i == 99 {
			return io.EOF
		}
		return fmt.Errorf("%d", i)
	})
	if err.Error() != "0\n1\n2\n3\n4\nand 95 more failed" || !errors.Is(err, io.EOF) {
		t.Error(err)
	}
}
