//go:build linux

package main

import (
	"fmt"
	"math"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"
)

// updatePage writes figures into their rows of the file at path, dated today.
func updatePage(path string, rows []row, figures []figure) error {
	old, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	page, err := fillPage(string(old), rows, figures, time.Now())
	if err != nil {
		return err
	}
	return os.WriteFile(path, []byte(page), 0o644)
}

// fillPage replaces the value and the date of each row, and no other text.
// A missing figure is an error, so that renaming one does not leave an old value on the page.
func fillPage(page string, rows []row, figures []figure, measured time.Time) (string, error) {
	for _, r := range rows {
		i := slices.IndexFunc(figures, func(f figure) bool { return f.Name == r.figure })
		if i < 0 {
			return "", fmt.Errorf("the run has no figure %q, which published.go lists", r.figure)
		}
		start := "\n| " + r.label + " | "
		if strings.Count(page, start) != 1 {
			return "", fmt.Errorf("the page needs exactly one row %q", r.label)
		}
		before, rest, _ := strings.Cut(page, start)
		_, after, _ := strings.Cut(rest, "\n")
		page = before + start + valueCell(figures[i]) + " | " + measured.UTC().Format(time.DateOnly) + " |\n" + after
	}
	return page, nil
}

func valueCell(f figure) string {
	cell := strings.TrimSpace(number(f.Value) + " " + f.Unit)
	if f.Unit == "1/s" {
		cell = number(f.Value) + "/s"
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
