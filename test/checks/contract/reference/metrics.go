package reference

import (
	"fmt"
	"go/ast"
	"slices"
	"strings"
)

// Metrics returns the page that lists every metric which the source declares.
func Metrics(root string) (string, error) {
	rows := map[string][]string{}
	err := eachCall(root, []string{"controller", "agent"}, func(program, function string, call *ast.CallExpr) {
		if name, help, labels := declaredMetric(function, call.Args); strings.HasPrefix(name, "csm_") {
			row := fmt.Sprintf("| `%s` | %s | %s |\n", name, strings.Join(labels, ", "), cell(help))
			rows[program] = append(rows[program], row)
		}
	})
	table := func(program string) string {
		return "| Metric | Labels | Meaning |\n|---|---|---|\n" +
			strings.Join(slices.Compact(slices.Sorted(slices.Values(rows[program]))), "")
	}
	return "# Metrics\n\n## Controller\n" +
		"Each controller serves these at `http://127.0.0.1:9644/metrics`, in Prometheus format. Metrics of the fleet have the same\n" +
		"value on every controller: use the maximum.\n\n" + table("controller") +
		"\n## Agent\nThe agent opens no port. It [writes a file](../guides/agent.md#metrics) for node_exporter; that page has all labels.\n\n" +
		table("agent") + generated, err
}

// declaredMetric reads a call that declares a metric. For any other call, name is empty.
func declaredMetric(function string, args []ast.Expr) (name, help string, labels []string) {
	switch {
	case function == "feature.Desc":
		return literal(args[0]), literal(args[1]), literals(args[2:])
	case function == "gauge" && len(args) >= 2:
		return literal(args[0]), literal(args[1]), nil
	case function == "family" && len(args) == 3: // the agent's
		return literal(args[0]), literal(args[2]), []string{"instance"}
	case !strings.HasPrefix(function, "prometheus.New") || len(args) == 0:
		return "", "", nil
	}
	if options, ok := args[0].(*ast.CompositeLit); ok {
		for _, e := range options.Elts {
			if field, ok := e.(*ast.KeyValueExpr); ok && nameOf(field.Key) == "Name" {
				name = literal(field.Value)
			} else if ok && nameOf(field.Key) == "Help" {
				help = literal(field.Value)
			}
		}
	}
	if list, ok := args[len(args)-1].(*ast.CompositeLit); ok && len(args) > 1 {
		labels = literals(list.Elts)
	}
	return name, help, labels
}

func literals(list []ast.Expr) (out []string) {
	for _, e := range list {
		out = append(out, literal(e))
	}
	return out
}
