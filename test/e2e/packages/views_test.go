//go:build linux && components

package packages_test

import (
	"cmp"
	"fmt"
	"regexp"
	"strings"
	"time"
)

// figures reads the metrics of a controller, which Prometheus judges by the shipped rules.
const figures = `bash -c 'exec 3<>/dev/tcp/127.0.0.1/9644; printf "GET /metrics HTTP/1.0\r\n\r\n" >&3; cat <&3'`

// problem is one thing that is wrong with a node.
type problem struct {
	// node is the number of its host.
	node int
	// kind is the type of its condition; says a part of the message.
	kind, says string
	// local is what `csm-agent doctor` says on the host, where that differs.
	local string
	// listed is what `csm node list` says, where the problem also keeps the agent from writing.
	listed string
}

// view is one place where an operator looks: a command, its exit code while a problem is there, and what it must say.
type view struct {
	host    site
	command string
	codes   string
	says    []string
}

// views are the six ways to see the health of a node, and what the alerts are computed from.
func (h *hour) views(p problem) []view {
	name, operator := fmt.Sprintf("n%d", p.node), h.hosts[1]
	local := p.local
	if local == "" {
		local = p.says
	}
	return []view{
		{operator, "csm status -o wide", "0 10", []string{name, p.says}},
		{operator, "csm doctor -o wide", "10", []string{name, p.says}},
		{operator, "csm check", "1 2", []string{name, p.says}},
		{operator, "csm node list -c prod-eu -o wide", "0", []string{name, cmp.Or(p.listed, p.says)}},
		{operator, "csm why prod-eu/" + name, "0 10", []string{p.says}},
		{h.hosts[p.node], "csm-agent doctor", "0 10", []string{local}},
		{operator, figures + " | grep ^csm_node_conditions", "0", []string{`type="` + p.kind + `"`}},
	}
}

var codeOf = regexp.MustCompile(`(?s)^(.*)exit=(\d+)$`)

// look runs a command and returns what it said and its exit code.
func (v view) look() (text, code string) {
	out, _ := v.host.try("code=0; " + v.command + " 2>&1 || code=$?; echo exit=$code")
	m := codeOf.FindStringSubmatch(strings.TrimSpace(out))
	if m == nil {
		return out, ""
	}
	return m[1], m[2]
}

// lacks says what a view does not say.
func (v view) lacks() string {
	text, code := v.look()
	flat := strings.Join(strings.Fields(text), " ") // tables break lines
	for _, s := range v.says {
		if !strings.Contains(flat, s) {
			return fmt.Sprintf("%s does not say %q:\n%s", v.command, s, text)
		}
	}
	if !strings.Contains(" "+v.codes+" ", " "+code+" ") {
		return fmt.Sprintf("%s ends with %s, not %s:\n%s", v.command, code, v.codes, text)
	}
	return ""
}

// named waits until every view names a problem: within a minute.
func (h *hour) named(p problem) {
	h.t.Helper()
	h.agree(time.Minute, p.kind, h.views(p))
}

// well waits until no view knows of a problem.
func (h *hour) well(after string) {
	h.t.Helper()
	operator := h.hosts[1]
	views := []view{
		{operator, "csm status -o wide", "0", []string{"healthy"}},
		{operator, "csm doctor", "0", nil},
		{operator, "csm check", "0", []string{"CSM OK"}},
		{operator, "! " + figures + ` | grep '^csm_node_conditions{.* [1-9]'`, "0", nil},
	}
	for _, n := range h.members {
		name := fmt.Sprintf("prod-eu/n%d", n)
		views = append(views, view{operator, "csm why " + name, "0", []string{"healthy"}},
			view{operator, "csm node list -c prod-eu | grep '^" + name + " '", "0", []string{"healthy"}},
			view{h.hosts[n], "csm-agent doctor", "0", nil})
	}
	h.agree(2*time.Minute, "after "+after, views)
}

// agree waits until all views are as wanted at one time.
func (h *hour) agree(patience time.Duration, what string, views []view) {
	h.t.Helper()
	began := time.Now()
	for {
		var lacks []string
		for _, v := range views {
			if l := v.lacks(); l != "" {
				lacks = append(lacks, l)
			}
		}
		if lacks == nil {
			h.t.Logf("%s: all views agree after %s", what, time.Since(began).Round(time.Second))
			return
		}
		if time.Since(began) > patience {
			h.t.Errorf("%s: views differ after %s\n%s", what, patience, strings.Join(lacks, "\n"))
			return
		}
		time.Sleep(time.Second)
	}
}
