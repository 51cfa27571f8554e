package verifycli

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/shared/pki/validation"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// verdict is what -o json prints.
type verdict struct {
	Valid    bool     `json:"valid"`
	Path     []member `json:"path"`
	Checks   []check  `json:"checks"`
	Policies []string `json:"policies,omitempty"`
	Work     work     `json:"work"`
}

type member struct {
	Subject   string    `json:"subject"`
	Issuer    string    `json:"issuer"`
	Serial    string    `json:"serial"`
	SHA256    string    `json:"sha256"`
	NotBefore time.Time `json:"notBefore"`
	NotAfter  time.Time `json:"notAfter"`
}

// check names its certificate by the place in the path, 0 for the target.
type check struct {
	Check       string `json:"check"`
	Outcome     string `json:"outcome"`
	Certificate int    `json:"certificate"`
	Section     string `json:"section"`
	Message     string `json:"message"`
	Remedy      string `json:"remedy,omitempty"`
}

type work struct {
	Signatures int `json:"signatures"`
	Paths      int `json:"paths"`
	Steps      int `json:"steps"`
}

func document(r *validation.Result) verdict {
	v := verdict{Valid: r.Valid, Path: []member{}, Checks: []check{}, Policies: r.Policies,
		Work: work{r.Work.Signatures, r.Work.Paths, r.Work.Steps}}
	for _, c := range r.Path {
		v.Path = append(v.Path,
			member{c.Subject.String(), c.Issuer.String(), c.Serial(), c.Fingerprint(), c.NotBefore.UTC(), c.NotAfter.UTC()})
	}
	for _, c := range r.Checks {
		v.Checks = append(v.Checks, check{c.Name, string(c.Outcome), c.Certificate, c.Section, c.Message, c.Remedy})
	}
	return v
}

// show prints the result: the whole of it for programs, else one line for a valid certificate, with explain below path
// and checks. What is wrong with another one is the error of the command.
func show(g *term.Global, r *validation.Result, explain bool) error {
	if f := g.Format(); explain && (f == "table" || f == "wide") {
		for _, t := range []*term.Table{pathTable(r), checkTable(r)} {
			if err := g.Print(term.View{Table: t}); err != nil {
				return err
			}
			fmt.Fprintln(g.Out)
		}
	}
	v := term.View{Object: document(r), Name: func(any) string { return r.Path[0].Fingerprint() }}
	if r.Valid {
		v.Text = line(r)
	}
	return g.Print(v)
}

func line(r *validation.Result) string {
	var names []string
	for _, c := range r.Path {
		names = append(names, c.String())
	}
	warnings := 0
	for _, c := range r.Checks {
		if c.Outcome == validation.Warning {
			warnings++
		}
	}
	note := ""
	if warnings > 0 {
		note = fmt.Sprintf(" (warnings: %d, see --explain)", warnings)
	}
	return "valid: " + strings.Join(names, " → ") + note + "\n"
}

func pathTable(r *validation.Result) *term.Table {
	t := &term.Table{Columns: []term.Column{{Name: "NO"}, {Name: "CERTIFICATE"}, {Name: "EXPIRES"}, {Name: "SERIAL", Wide: true},
		{Name: "SHA256", Wide: true}}}
	for i, c := range r.Path {
		t.Add(strconv.Itoa(i), c.String(), c.NotAfter.UTC().Format(time.DateOnly), c.Serial(), c.Fingerprint())
	}
	return t
}

// checkTable lists the checks in the order in which they were done.
func checkTable(r *validation.Result) *term.Table {
	t := &term.Table{Columns: []term.Column{{Name: "NO"}, {Name: "CHECK"}, {Name: "RESULT", Style: outcomeStyle}, {Name: "RULE"},
		{Name: "DETAIL"}}}
	for _, c := range r.Checks {
		t.Add(strconv.Itoa(c.Certificate), c.Name, string(c.Outcome), c.Section, c.Message)
	}
	return t
}

func outcomeStyle(cell string) term.Style {
	return [...]term.Style{term.Plain, term.Good, term.Bad, term.Warn, term.Dim}[1+
		slices.Index([]string{string(validation.Passed), string(validation.Failed),
			string(validation.Warning), string(validation.Skipped)}, cell)]
}
