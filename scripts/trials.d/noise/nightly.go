package noise

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	"github.com/goccy/go-yaml"

	"slotbench/docs"
	"slotbench/internal/base/host"
	"slotbench/results/compare"
	"slotbench/scripts/trials.d/trial"
)

const (
	nightlyRun     = "4s" // replaces every --duration of the job
	exitRegression = 3
)

// tryNightlyJob runs the documented nightly job next to a busy process. It must pass on
// an unchanged server, and report a regression for one that wastes CPU time.
func tryNightlyJob(ctx context.Context, loadgen, dir string, nights int, leastPassShare float64) error {
	steps, err := nightlySteps()
	if err != nil {
		return err
	}
	plain := trial.Server("valkey")
	if plain == nil {
		return errors.New("-nightly needs valkey-server: see scripts/peers")
	}
	wasteful, err := wastefulServer(ctx, dir, plain)
	if err != nil {
		return err
	}
	busy, err := trial.Start(ctx, "sh", "-c", "while :; do :; done")
	if err != nil {
		return err
	}
	defer busy.Kill()
	if err := checkWaste(ctx, plain, wasteful); err != nil {
		return err
	}
	job := nightlyJob{steps: steps, home: dir, workspace: filepath.Join(dir, "workspace")}
	if err := errors.Join(job.install("loadgen", []string{loadgen}), job.install("release/src/valkey-server", plain)); err != nil {
		return err
	}

	var passed, caught int
	planted := nights / 2
	table := trial.LiveTable("server   \texit\tseconds\tload average\tgate")
	for i := range nights + planted {
		name, server := "unchanged", plain
		isPlanted := i%3 == 2
		if isPlanted {
			name, server = "planted", wasteful
		}
		if err := job.install("nightly/src/valkey-server", server); err != nil {
			return err
		}
		began := time.Now()
		code, output, err := job.run(ctx)
		if err != nil {
			return err
		}
		table.Row("%s\t%d\t%.0f\t%s\t%s", name, code, time.Since(began).Seconds(), loadAverage(), cpuGate.FindString(output))
		switch {
		case isPlanted && code == exitRegression:
			caught++
		case !isPlanted && code == 0:
			passed++
		case code < exitRegression:
			return fmt.Errorf("the job does not work as written:\n%s", output)
		}
		if !isPlanted {
			if err := job.checkEqual(); err != nil {
				return err
			}
		}
	}
	fmt.Printf("%d of %d unchanged jobs passed, and %d of %d planted regressions were reported\n", passed, nights, caught, planted)
	if float64(passed) < leastPassShare*float64(nights) || caught < planted {
		return fmt.Errorf("want %.0f %% of the unchanged jobs to pass, and every regression reported", 100*leastPassShare)
	}
	return nil
}

var (
	cpuGate      = regexp.MustCompile(`gate "cpu.*`)
	durationFlag = regexp.MustCompile(`--duration \S+`)
	nightlyYAML  = regexp.MustCompile("(?s)## Nightly benchmarks.*?```yaml\n(.*?)```")
)

// nightlySteps returns the shell scripts of the documented job, except the one that
// builds the programs.
func nightlySteps() (scripts []string, err error) {
	var workflow struct {
		Jobs map[string]struct{ Steps []struct{ Name, Run string } }
	}
	for _, page := range docs.Pages() {
		if found := nightlyYAML.FindStringSubmatch(page.Text); found != nil {
			if err := yaml.Unmarshal([]byte(found[1]), &workflow); err != nil {
				return nil, fmt.Errorf("the nightly workflow: %w", err)
			}
		}
	}
	for _, step := range workflow.Jobs["nightly"].Steps {
		if step.Run != "" && step.Name != "Build" {
			scripts = append(scripts, durationFlag.ReplaceAllString(step.Run, "--duration "+nightlyRun))
		}
	}
	if len(scripts) == 0 {
		return nil, errors.New("docs/reference/trends.md has no nightly job")
	}
	return scripts, nil
}

// nightlyJob runs the steps of a workflow as a runner of GitHub Actions does.
type nightlyJob struct {
	steps           []string
	home, workspace string
}

// install puts a script that runs a command where the job's build would put a program.
func (j nightlyJob) install(name string, command []string) error {
	path := filepath.Join(j.workspace, name)
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return err
	}
	return os.WriteFile(path, []byte("#!/bin/sh\nexec '"+strings.Join(command, "' '")+"' \"$@\"\n"), 0o755)
}

// run returns the exit code of the first step that fails, or 0, and the last step's output.
func (j nightlyJob) run(ctx context.Context) (code int, output string, err error) {
	for _, script := range j.steps {
		// Killing the shell would leave its loadgen running, so a step always ends by itself.
		step, err := trial.Start(context.WithoutCancel(ctx), "env", "-C", j.workspace, "HOME="+j.home, "COMMIT=4f2a91c",
			"GITHUB_STEP_SUMMARY="+filepath.Join(j.home, "summary.md"), "bash", "-e", "-c", script)
		if err != nil {
			return 0, "", err
		}
		code = step.Code()
		output = step.Output()
		if code != 0 || ctx.Err() != nil {
			break
		}
	}
	return code, output, ctx.Err()
}

// checkEqual returns an error if the last job found equal servers plainly different in CPU time.
func (j nightlyJob) checkEqual() error {
	var c compare.Comparison
	text, err := os.ReadFile(filepath.Join(j.workspace, "reports/versus/comparison.json"))
	if err := errors.Join(err, json.Unmarshal(text, &c)); err != nil {
		return err
	}
	if len(c.Against) == 0 || c.Against[0].Change("cpu") == nil {
		return errors.New("the job has compared no CPU times")
	}
	return trial.Roughly("the ratio of CPU times", c.Against[0].Change("cpu").Ratio, 1)
}

func loadAverage() string {
	return fmt.Sprintf("%.2f", host.Local().LoadAverage())
}
