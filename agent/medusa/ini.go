package medusa

import (
	"errors"
	"path/filepath"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
)

// The keys of the section [cassandra]. Medusa reads the files username and password in the folder keyLogin, also outside Kubernetes.
const (
	keyAnchors    = "certfile"
	keyCert       = "usercert"
	keyKey        = "userkey"
	keyLogin      = "cql_k8s_secrets_path"
	keyJMXUser    = "nodetool_username"
	keyJMXFile    = "nodetool_password_file_path"
	keyJMXSecrets = "nodetool_k8s_secrets_path"
)

const (
	blockStart = "; csm-agent writes the lines from here"
	blockEnd   = "; to here (csm-agent)"
	// replaced starts each of the operator's lines that the block overrides.
	replaced = ";csm-agent replaced: "
)

// Lines selects what the agent puts into medusa.ini. The zero value is the operator's file.
type Lines struct {
	// TLS and Login name the agent's files. JMX names the agent's own login, which works only on this node.
	TLS   bool `json:"tls,omitempty"`
	Login bool `json:"login,omitempty"`
	JMX   bool `json:"jmx,omitempty"`
}

// A setting without a value only removes the operator's.
type setting struct{ key, value string }

func (l Lines) settings(storeFolder string) (all []setting) {
	in := func(name string) string { return filepath.Join(FolderIn(storeFolder).current(), name) }

	if l.TLS { // without stores of its own, sstableloader uses the node's
		all = append(all, setting{keyAnchors, in(anchorsFile)}, setting{keyCert, in(certFile)}, setting{keyKey, in(keyFile)},
			setting{key: "sstableloader_ks"}, setting{key: "sstableloader_ts"})
	}
	if l.Login {
		all = append(all, setting{keyLogin, in("")})
	}
	if l.JMX {
		all = append(all, setting{keyJMXUser, nodeconfig.JMXAgentUser}, setting{keyJMXFile, filepath.Join(storeFolder, nodeconfig.JMXLoginFile)},
			setting{key: "nodetool_password"}, setting{key: keyJMXSecrets})
	}
	return all
}

func linesIn(options map[string]string, text, storeFolder string) Lines {
	has := func(l Lines) bool {
		differs := func(s setting) bool { return options[s.key] != s.value }
		return strings.Contains(text, blockStart) && !slices.ContainsFunc(l.settings(storeFolder), differs)
	}
	return Lines{TLS: has(Lines{TLS: true}), Login: has(Lines{Login: true}), JMX: has(Lines{JMX: true})}
}

// Edit returns medusa.ini with these lines in place of the agent's earlier ones. All other settings stay.
func Edit(text string, want Lines, storeFolder string) (string, error) {
	if why := whyNotEditable(text, storeFolder); why != "" {
		return "", errors.New(why)
	}
	text = withoutEdit(text)
	if want == (Lines{}) {
		return text, nil
	}

	lines, settings := parse(text), want.settings(storeFolder)
	header := slices.IndexFunc(lines, func(l line) bool { return l.isHeader })
	if header < 0 {
		return Edit(endLine(text)+"[cassandra]\n", want, storeFolder)
	}

	var out strings.Builder
	for i, l := range lines {
		switch {
		case i == header:
			out.WriteString(endLine(l.text) + block(settings, firstIndent(lines[i+1:])))
		case slices.ContainsFunc(settings, func(s setting) bool { return s.key == l.key }):
			out.WriteString(replaced + l.text)
		default:
			out.WriteString(l.text)
		}
	}
	return out.String(), nil
}

// block indents its lines like the next one, which would otherwise continue the last value.
func block(settings []setting, indent string) string {
	text := blockStart + "\n"
	for _, s := range settings {
		if s.value != "" {
			text += indent + s.key + " = " + s.value + "\n"
		}
	}
	return text + blockEnd + "\n"
}

func whyNotEditable(text, storeFolder string) string {
	anchors := optionsOf(text)[keyAnchors]
	isOurs := anchors == filepath.Join(FolderIn(storeFolder).current(), anchorsFile)

	switch {
	case strings.HasPrefix(text, "\ufeff"):
		return "medusa.ini begins with a byte order mark, which Medusa cannot read"
	case strings.Count(text, blockStart) != strings.Count(text, blockEnd):
		return "medusa.ini has lost one of the comments around the agent's lines"
	case optionsOf(withoutEdit(text))[keyAnchors] != "":
		return "medusa.ini has TLS settings of its own"
	case anchors != "" && !isOurs:
		return "medusa.ini names the files of another agent"
	case !nodeconfig.FitsScript(storeFolder):
		return "medusa.ini cannot name the first of store_roots"
	}
	return ""
}

func withoutEdit(text string) string {
	var out strings.Builder
	isInBlock := false
	for l := range strings.Lines(text) {
		switch trimmed := strings.TrimSpace(l); {
		case trimmed == blockStart || trimmed == blockEnd:
			isInBlock = trimmed == blockStart
		case !isInBlock:
			out.WriteString(strings.TrimPrefix(l, replaced))
		}
	}
	return out.String()
}

// line is a line of the file. key is set if it belongs to an option of [cassandra], and isHeader if it starts that section.
type line struct {
	text, key, value string
	isHeader         bool
}

// parse follows Python's configparser, where a deeper indentation continues a value.
func parse(text string) (lines []line) {
	var section, key string
	depth := 0
	for raw := range strings.Lines(text) {
		l, trimmed := line{text: raw}, strings.TrimSpace(raw)
		switch at := strings.IndexAny(trimmed, "=:"); {
		case isComment(raw):
		case key != "" && len(indentOf(raw)) > depth:
			l.key, l.value = key, trimmed
		case trimmed[0] == '[':
			section, _, _ = strings.Cut(trimmed[1:], "]")
			key, l.isHeader = "", section == "cassandra"
		case at > 0:
			key, depth = strings.ToLower(strings.TrimSpace(trimmed[:at])), len(indentOf(raw))
			l.key, l.value = key, strings.TrimSpace(trimmed[at+1:])
		}

		if section != "cassandra" {
			l.key = ""
		}
		lines = append(lines, l)
	}
	return lines
}

func optionsOf(text string) map[string]string {
	options := map[string]string{}
	for _, l := range parse(text) {
		options[l.key] += l.value
	}
	delete(options, "")
	return options
}

func isComment(text string) bool {
	text = strings.TrimSpace(text)
	return text == "" || text[0] == ';' || text[0] == '#'
}

func indentOf(text string) string { return text[:len(text)-len(strings.TrimLeft(text, " \t"))] }

func firstIndent(lines []line) string {
	for _, l := range lines {
		if !isComment(l.text) {
			return indentOf(l.text)
		}
	}
	return ""
}

func endLine(text string) string {
	if text == "" || strings.HasSuffix(text, "\n") {
		return text
	}
	return text + "\n"
}
