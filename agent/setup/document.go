package setup

import (
	"bytes"
	"errors"
	"io"
	"io/fs"
	"os"
	"slices"

	"go.yaml.in/yaml/v3"

	"github.com/cassandra-security-manager/csm/agent/config"
	shared "github.com/cassandra-security-manager/csm/shared/config"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/host/atomicfile"
)

// document is an agent.yaml that is being edited. Comments and keys that are not set stay.
type document struct {
	path   string
	exists bool
	// config is what the file said when it was read.
	config  config.Config
	tree    yaml.Node
	changed bool
}

// readDocument reads a valid agent.yaml. A missing file is an empty document.
func readDocument(path string) (*document, error) {
	d := &document{path: path}
	var err error
	if d.config, err = shared.Load(config.Defaults(), shared.Options{Path: path, Optional: true, Environ: []string{}}); err != nil {
		return nil, err
	}
	text, err := readBounded(path, shared.MaxFile)
	if d.exists = err == nil; d.exists {
		err = yaml.Unmarshal(text, &d.tree)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fault.Wrap(err, fault.Invalid, "config-unreadable", "cannot read %s", path).Do(runPrivileged)
	}
	if len(d.tree.Content) == 0 || d.top().Kind != yaml.MappingNode {
		d.tree = yaml.Node{Kind: yaml.DocumentNode, Content: []*yaml.Node{{Kind: yaml.MappingNode}},
			HeadComment: "Written by `csm-agent join`. You may edit it; `csm-agent config check` checks it."}
	}
	return d, nil
}

func readBounded(path string, limit int64) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return io.ReadAll(io.LimitReader(f, limit))
}

func (d *document) top() *yaml.Node { return d.tree.Content[0] }

// child returns the value of a key in a mapping, or nil.
func child(mapping *yaml.Node, key string) *yaml.Node {
	for i := 0; i+1 < len(mapping.Content); i += 2 {
		if mapping.Content[i].Value == key {
			return mapping.Content[i+1]
		}
	}
	return nil
}

// set returns a key of a mapping this value.
func (d *document) set(mapping *yaml.Node, key string, value any) {
	n := &yaml.Node{}
	_ = n.Encode(value) // strings, and lists and maps of them, always encode
	old := child(mapping, key)
	switch {
	case old == nil:
		mapping.Content = append(mapping.Content, &yaml.Node{Kind: yaml.ScalarNode, Value: key}, n)
	case sameValue(old, n):
		return
	default:
		n.LineComment = old.LineComment
		*old = *n
	}
	d.changed = true
}

func sameValue(a, b *yaml.Node) bool {
	return a.Kind == b.Kind && a.Value == b.Value && slices.EqualFunc(a.Content, b.Content, sameValue)
}

// render returns the text of the file.
func (d *document) render() ([]byte, error) {
	var text bytes.Buffer
	e := yaml.NewEncoder(&text)
	e.SetIndent(2)
	if err := errors.Join(e.Encode(&d.tree), e.Close()); err != nil {
		return nil, fault.Wrap(err, fault.Internal, "config-unwritable", "cannot encode %s", d.path)
	}
	return text.Bytes(), nil
}

// parse returns the configuration that the edited file gives.
func (d *document) parse() (config.Config, error) {
	text, err := d.render()
	if err != nil {
		return config.Config{}, fault.Wrap(err, fault.Invalid, "config-unwritable", "cannot change %s", d.path).Do("edit the file by hand")
	}
	return shared.Load(config.Defaults(), shared.Options{Path: d.path, Text: text, Environ: []string{}})
}

// save writes the file if it has changed. An existing file keeps its owner and permissions.
func (d *document) save() error {
	if !d.changed {
		return nil
	}
	text, err := d.render()
	if err != nil {
		return err
	}
	if d.exists {
		return unwritable(atomicfile.Update(d.path, text), d.path)
	}
	return unwritable(atomicfile.Create(d.path, text, 0o644), d.path)
}

func unwritable(err error, path string) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, fs.ErrPermission):
		return fault.Wrap(err, fault.Refused, "config-unwritable", "this user may not write %s", path).Do("run the command with sudo")
	}
	return fault.Wrap(err, fault.Internal, "config-unwritable", "cannot write %s", path).Do("check its folder and the free space")
}

// SetMode writes the mode into the agent.yaml at path, and returns the configuration as it was.
func SetMode(path, mode string) (before config.Config, err error) {
	if err := checkMode(mode); err != nil {
		return before, err
	}
	d, err := readDocument(path)
	if err != nil {
		return before, err
	}
	if len(d.config.Controllers) == 0 {
		return before, fault.New(fault.NotFound, "not-configured", "%s configures no agent", path).
			Do("run the command as the user who ran `csm-agent join`, or name the file with --config")
	}
	d.set(d.top(), "mode", mode)
	if _, err := d.parse(); err != nil {
		return before, err
	}
	return d.config, d.save()
}

func checkMode(mode string) error {
	if !slices.Contains(Modes, mode) {
		return fault.New(fault.Invalid, "bad-mode", "%.40q is not a mode", mode).Do("use observe, stage or manage")
	}
	return nil
}

// Modes are the values of mode, lowest first.
var Modes = []string{"observe", "stage", "manage"}
