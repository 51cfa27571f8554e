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

// The page has one block for each part. A run replaces the blocks of the parts that it measured, and no other text.
const blockEnd = "<!-- end -->"

func blockStart(part string) string { return "<!-- figures: " + part + " -->" }

// updatePage replaces the table of part in the file at path.
func updatePage(path, part string, figures []figure) error {
	old, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	page, err := fillPage(string(old), part, figures)
	if err != nil {
		return err
	}
	return os.WriteFile(path, []byte(page), 0o644)
}

// fillPage returns page with a table of figures in the block of part.
func fillPage(page, part string, figures []figure) (string, error) {
	before, rest, found := strings.Cut(page, blockStart(part))
	old, after, ends := strings.Cut(rest, blockEnd)
	if !found || !ends || strings.Contains(old, "<!--") {
		return "", fmt.Errorf("the page needs the lines %s and %s", blockStart(part), blockEnd)
	}
	return before + blockStart(part) + "\n" + table(figures) + blockEnd + after, nil
}

// table returns figures in Markdown, without the columns that are empty. Each load is written out once, below the
// table.
func table(figures []figure) string {
	head := []string{"Figure", "Value", "Beside it, same run", "Goal", "Holds", "Load"}
	loads := distinctLoads(figures)
	var rows [][]string
	for _, f := range figures {
		load := ""
		if i := slices.Index(loads, f.Load); i >= 0 && len(loads) > 1 {
			load = strconv.Itoa(i + 1)
		}
		rows = append(rows, append(cells(f), load))
	}
	var used []int
	for column := range head {
		if slices.ContainsFunc(rows, func(row []string) bool { return row[column] != "" }) {
			used = append(used, column)
		}
	}
	var out strings.Builder
	for _, row := range append([][]string{head, slices.Repeat([]string{"---"}, len(head))}, rows...) {
		for _, column := range used {
			out.WriteString("| " + cellText.Replace(row[column]) + " ")
		}
		out.WriteString("|\n")
	}
	return out.String() + listLoads(loads)
}

func distinctLoads(figures []figure) (loads []string) {
	for _, f := range figures {
		if f.Load != "" && !slices.Contains(loads, f.Load) {
			loads = append(loads, f.Load)
		}
	}
	return loads
}

func listLoads(loads []string) string {
	switch len(loads) {
	case 0:
		return ""
	case 1:
		return "\nLoad: " + loads[0] + "\n"
	}
	list := "\nLoads:\n"
	for i, load := range loads {
		list += fmt.Sprintf("%d. %s\n", i+1, load)
	}
	return list
}

var cellText = strings.NewReplacer("|", `\|`, "\n", " ")

func cells(f figure) []string {
	peer, holds := "", ""
	if f.PeerValue != nil {
		peer = number(*f.PeerValue) + " (" + f.Peer + ")"
	}
	if f.Holds != nil {
		holds = map[bool]string{true: "yes", false: "no"}[*f.Holds]
	}
	return []string{f.Name, strings.TrimSpace(number(f.Value) + " " + f.Unit), peer, f.Goal, holds}
}

// number has three significant digits, or all that stand before the point.
func number(v float64) string {
	if math.Abs(v) >= 100 {
		return strconv.FormatFloat(v, 'f', 0, 64)
	}
	return strconv.FormatFloat(v, 'g', 3, 64)
}
