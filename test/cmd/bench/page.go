//go:build linux

package main

import (
	"fmt"
	"math"
	"os"
	"slices"
	"strconv"
	"strings"
)

// updatePage writes the figures of a build into their rows of the file at path.
func updatePage(path, build string, rows []row, figures []figure) error {
	old, err := os.ReadFile(path)
	if err != nil {
		return fmt.Errorf("read the page: %w", err)
	}

	page, err := fillPage(string(old), build, rows, figures)
	if err != nil {
		return err
	}

	return os.WriteFile(path, []byte(page), 0o644)
}

// fillPage replaces the value and the build of each row, and no other text.
// A missing figure is an error, so that renaming one does not leave an old value on the page.
func fillPage(page, build string, rows []row, figures []figure) (_ string, err error) {
	for _, r := range rows {
		i := slices.IndexFunc(figures, func(f figure) bool { return f.Name == r.figure })
		if i < 0 {
			return "", fmt.Errorf("the run has no figure %q, which published.go lists", r.figure)
		}
		if page, err = setRow(page, r.label, valueCell(figures[i])+" | `"+build+"`"); err != nil {
			return "", err
		}
	}
	return page, nil
}

func setRow(page, label, cells string) (string, error) {
	start := "\n| " + label + " | "
	if strings.Count(page, start) != 1 {
		return "", fmt.Errorf("the page needs exactly one row %q", label)
	}

	before, rest, _ := strings.Cut(page, start)
	_, after, _ := strings.Cut(rest, "\n")
	return before + start + cells + " |\n" + after, nil
}

func valueCell(f figure) string {
	cell := strings.TrimSpace(number(f.Value) + " " + f.Unit)
	switch {
	case f.Unit == "1/s":
		cell = number(f.Value) + "/s"
	case strings.HasPrefix(f.Unit, "%") && f.Value > 99.9 && f.Value < 100: // a share with failures never rounds up to 100
		cell = strconv.FormatFloat(math.Floor(f.Value*1000)/1000, 'f', -1, 64) + " " + f.Unit
	}

	if f.PeerValue != nil {
		cell += " (" + f.Peer + ": " + number(*f.PeerValue) + ")"
	}
	return cell
}

// number has three significant digits, or all that stand before the point.
func number(v float64) string {
	if math.Abs(v) >= 100 {
		return strconv.FormatFloat(v, 'f', 0, 64)
	}
	return strconv.FormatFloat(v, 'g', 3, 64)
}
