//go:build linux

package main

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

var timeOfDay = regexp.MustCompile(`^[\d:]{8}Z +`)

// enter prints a command of csm, runs it, and prints the lines that match a pattern as they appear. Each pattern must match,
// so the lesson shows exactly what it checks.
func (d *demo) enter(ctx context.Context, command string, patterns ...string) error {
	d.say("$ %s", command)

	csm := d.Command(ctx, strings.Fields(command)[1:]...)
	printed, err := csm.StdoutPipe()
	if err != nil {
		return fmt.Errorf("%s: %w", command, err)
	}
	csm.Stderr = csm.Stdout
	if err := csm.Start(); err != nil {
		return fmt.Errorf("%s: %w", command, err)
	}

	var whole bytes.Buffer
	var shown string
	missing := slices.Clone(patterns)
	for lines := bufio.NewScanner(printed); lines.Scan(); {
		whole.WriteString(lines.Text() + "\n")
		line := timeOfDay.ReplaceAllString(lines.Text(), "")

		matches := func(pattern string) bool { return regexp.MustCompile(pattern).MatchString(line) }
		if line != shown && slices.ContainsFunc(patterns, matches) {
			d.result(line)
			shown, missing = line, slices.DeleteFunc(missing, matches)
		}
	}

	if err := csm.Wait(); err != nil {
		return fmt.Errorf("%s: %w\n%s", command, err, &whole)
	}
	if len(missing) > 0 {
		return fmt.Errorf("%s printed no line like %q:\n%s", command, missing[0], &whole)
	}
	return nil
}
