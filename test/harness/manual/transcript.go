package manual

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// omission stands for the lines, or the end of a line, that a page leaves out.
const omission = "…"

// Exchange is a command of a console block, with the output that the page shows.
type Exchange struct {
	Command string
	Shown   []string
}

var (
	consoleBlock = regexp.MustCompile("(?ms)^```console\n.*?^```$")
	exchange     = regexp.MustCompile("(?m)^\\$ .*\n(?:(?:[^$`\n].*)?\n)*")
	// varying matches the words that differ from run to run: ages, and anything with a digit.
	varying = regexp.MustCompile(`\w+ ago|\bnow\b|\w*\d\w*`)
)

// Replay calls run for each exchange in order, and returns the page with the lines that run returns.
func (p Page) Replay(run func(Exchange) []string) Page {
	return Page(consoleBlock.ReplaceAllStringFunc(string(p), func(block string) string {
		return exchange.ReplaceAllStringFunc(block, func(text string) string {
			lines := strings.Split(strings.TrimSuffix(text, "\n"), "\n")
			shown := run(Exchange{strings.TrimPrefix(lines[0], "$ "), lines[1:]})
			return strings.Join(slices.Concat(lines[:1], shown), "\n") + "\n"
		})
	}))
}

// Excerpt returns the lines of a real output that the page shows, or all of them if it shows none. Each line comes from
// that output, and so does the place of each omission. Excerpt fails unless each shown line is there in its order, apart
// from numbers, hashes and ages. It then returns the whole output, so that a page never mixes two runs.
func (e Exchange) Excerpt(output string) (lines []string, _ error) {
	var printed []string
	for line := range strings.Lines(strings.Trim(output, "\n")) {
		printed = append(printed, strings.TrimRight(line, " \n"))
	}
	if len(e.Shown) == 0 {
		return printed, nil
	}

	rest := printed
	for _, line := range e.Shown {
		start, isCut := strings.CutSuffix(line, omission)
		if strings.TrimSpace(start) == "" {
			continue
		}

		i := slices.IndexFunc(rest, func(p string) bool {
			return shape(p) == shape(start) || isCut && strings.HasPrefix(shape(p), shape(start))
		})
		if i < 0 {
			return printed, fmt.Errorf("`%s` did not print %q", e.Command, line)
		}

		lines = append(append(lines, omit(rest[:i])...), cutLike(rest[i], start))
		rest = rest[i+1:]
	}
	return append(lines, omit(rest)...), nil
}

// omit returns what stands for lines that a page leaves out.
func omit(lines []string) []string {
	if strings.Join(lines, "") == "" {
		return lines
	}
	return []string{omission}
}

// cutLike shortens a printed line to the words of start.
func cutLike(line, start string) string {
	if shape(line) == shape(start) {
		return line
	}

	for end := len(line); end > 0; end = strings.LastIndexByte(line[:end], ' ') {
		if len(shape(line[:end])) <= len(shape(start)) {
			return strings.TrimRight(line[:end], " ") + " " + omission
		}
	}
	return line
}

func shape(line string) string {
	return strings.Join(strings.Fields(varying.ReplaceAllString(line, "#")), " ")
}
