package cli

import (
	"encoding/json"
	"net/http"
	"net/url"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/plan"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/term"
)

func (a *App) apiCommand() *cobra.Command {
	var data, file string
	c := &cobra.Command{Use: "api METHOD PATH", Short: "Send a request to the REST API and print the response", Args: cobra.ExactArgs(2),
		Example: "  csm api GET /v1/openapi.json\n  csm api GET '/v1/tenants/default/certificates?pageSize=2'\n  csm api POST /v1/system:verify"}
	c.Flags().StringVarP(&data, "data", "d", "", "request body, JSON")
	c.Flags().StringVarP(&file, "file", "f", "", "file with the request body, JSON; - for stdin")
	return a.Run(c, func(s *Session, args []string) error {
		q := call{Method: strings.ToUpper(args[0]), Path: args[1]}
		if s.DryRun && q.Method != http.MethodGet {
			q.Query = url.Values{"validateOnly": {"true"}}
		}
		if s.Plan != "" {
			q.Header = http.Header{plan.Header: {s.Plan}}
		}
		if file != "" {
			b, err := s.ReadText(file)
			if err != nil {
				return err
			}
			data = string(b)
		}
		if data != "" {
			q.Body = json.RawMessage(data)
		}
		if strings.Contains(args[1], "watch=true") {
			return s.copyStream(q)
		}
		ans, err := s.do(q)
		if fault.HasReason(err, "plan-needed") || fault.HasReason(err, "plan-hash") {
			return fault.From(err).Do("read the plan by adding ?%s=true to the path; then repeat this command with --plan HASH", plan.Query)
		}
		if err != nil {
			return err
		}
		if json.Valid(ans.Body) && s.Format() != "jsonl" {
			return s.Print(term.View{Object: ans.Body, Text: indented(ans.Body)})
		}
		_, err = s.Out.Write(ans.Body)
		return err
	})
}

// rawGet reads a name whose kind is not known when csm is compiled.
func rawGet[R any](name string) op.Request[R] {
	return op.Request[R]{Call: op.Call{Method: http.MethodGet, Path: name, Query: url.Values{}}}
}

func indented(b []byte) string {
	var v json.RawMessage = b
	out, err := json.MarshalIndent(v, "", "  ")
	if err != nil {
		return string(b)
	}
	return string(out) + "\n"
}

func (a *App) getCommand() *cobra.Command {
	var watch bool
	c := &cobra.Command{Use: "get NAME", Short: "Show a resource or a collection by its full name", Args: cobra.ExactArgs(1),
		Example: "  csm get tenants/default/clusters/prod-eu/nodes\n  csm get system/controllers/csm1\n  csm get tenants/default/certificates -w"}
	c.Flags().BoolVarP(&watch, "watch", "w", false, "show changes as they happen")
	return a.Run(c, func(s *Session, args []string) error {
		name := strings.TrimPrefix(strings.TrimPrefix(args[0], "/"), "v1/")
		if watch {
			return s.follow(name)
		}
		_, raw, err := Get(s, rawGet[op.File](name))
		if err != nil {
			return err
		}
		return s.PrintRaw(raw, term.View{Text: indented(raw)})
	})
}
