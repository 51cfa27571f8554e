// Package hostsetup prepares a host for `csm-controller init` and `join`: it writes controller.yaml, and starts the package's
// service.
//
// It refuses to change the settings of a controller that exists. Root never creates a file in the data folder.
package hostsetup

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"reflect"
	"strings"

	"github.com/spf13/pflag"
	"go.yaml.in/yaml/v3"

	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/controller/server/settings"
	"github.com/cassandra-security-manager/csm/controller/server/setup"
	"github.com/cassandra-security-manager/csm/shared/config"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/host/atomicfile"
)

// Choices are the keys of controller.yaml that flags can write.
type Choices struct {
	Name, Region, Advertise, Seal string
	// IsFirst lets the region default. A controller that joins must name its own, or it could count for the wrong one.
	IsFirst bool
	// FillsAll writes the defaults even if no flag is given.
	FillsAll bool
}

// AddFlags declares those flags.
func (c *Choices) AddFlags(f *pflag.FlagSet) {
	f.StringVar(&c.Region, "region", "", "region of this controller (for init, default: default); this flag, --name, --advertise and --seal write controller.yaml")
	f.StringVar(&c.Name, "name", "", "name of this controller (default: the host name)")
	f.StringVar(&c.Advertise, "advertise", "", "name or address at which others reach it (default: the host's address, if it has one only)")
	f.StringVar(&c.Seal, "seal", "", "what encrypts its keys on disk: file or systemd-credential (default: the best that the host has)")
}

// Write puts the choices into the file at path, which keeps its other keys. It adds peers if the file names none.
func (c Choices) Write(path string, peers []string) error {
	if cmp.Or(c.Name, c.Region, c.Advertise, c.Seal) == "" && !c.FillsAll {
		return nil
	}
	present, err := os.ReadFile(path)
	missing := errors.Is(err, fs.ErrNotExist)
	if err != nil && !missing {
		return fault.Wrap(err, fault.Invalid, "no-config", "cannot read %s", path).Do("run the command with sudo")
	}

	text, err := c.edit(present, peers)
	if err != nil {
		return err
	}
	after, err := config.Load(settings.DefaultConfig(), config.Options{Path: path, Text: text})
	if err != nil {
		return err
	}
	if before, err := config.Load(settings.DefaultConfig(), config.Options{Path: path}); err == nil {
		if before.JoinPeers = after.JoinPeers; reflect.DeepEqual(before, after) {
			return nil
		}
		if setup.Installed(before) {
			return fault.New(fault.Conflict, "already-initialised", "this host holds the controller %s, with other settings", before.Name).
				Do("leave out the flags that differ from %s, or edit that file", path)
		}
	}

	problems := &config.Problems{Path: path}
	if after.CheckStart(problems, &config.Problems{}); problems.Err() != nil {
		return problems.Err()
	}

	if !missing {
		err = atomicfile.Update(path, text)
	} else if err = os.MkdirAll(filepath.Dir(path), 0o755); err == nil {
		err = atomicfile.Create(path, text, 0o644)
	}
	if err != nil {
		return fault.Wrap(err, fault.Refused, "config-unwritable", "cannot write %s", path).Do("run the command with sudo")
	}
	return nil
}

func (c Choices) edit(text []byte, peers []string) (_ []byte, err error) {
	var tree yaml.Node
	var present map[string]any
	if err := errors.Join(yaml.Unmarshal(text, &tree), yaml.Unmarshal(text, &present)); err != nil {
		return nil, fault.Wrap(err, fault.Invalid, "bad-config", "controller.yaml is not valid").Do("run `csm-controller config check`")
	}
	if present == nil {
		tree = yaml.Node{Kind: yaml.DocumentNode, Content: []*yaml.Node{{Kind: yaml.MappingNode}}}
	}
	if c, err = c.withDefaults(present); err != nil {
		return nil, err
	}

	top := tree.Content[0]
	for _, pair := range [][2]string{{"name", c.Name}, {"region", c.Region}, {"advertise", c.Advertise}} {
		if pair[1] != "" {
			set(top, pair[0], pair[1])
		}
	}
	if len(peers) > 0 && present["join_peers"] == nil {
		set(top, "join_peers", peers)
	}

	switch seal, _ := present["seal"].(map[string]any); c.Seal {
	case "", fmt.Sprint(seal["type"]):
	case "file":
		set(top, "seal", map[string]string{"type": c.Seal})
	case credentialSeal:
		set(top, "seal", map[string]string{"type": c.Seal, "name": "csm-kek"})
	default:
		return nil, fault.New(fault.Invalid, "usage", "--seal: %.40q is neither file nor systemd-credential", c.Seal).
			Do("write other seals into controller.yaml (docs/guides/keys.md)")
	}

	var out bytes.Buffer
	e := yaml.NewEncoder(&out)
	e.SetIndent(2)
	err = errors.Join(e.Encode(&tree), e.Close())
	return out.Bytes(), err
}

// withDefaults fills in what neither a flag nor the file says.
func (c Choices) withDefaults(present map[string]any) (_ Choices, err error) {
	if c.Region == "" && present["region"] == nil {
		if !c.IsFirst {
			return c, fault.New(fault.Invalid, "usage", "this controller has no region").
				Do("add one, such as --region eu-west; `csm system controllers` shows those of the others")
		}
		c.Region = cli.DefaultRegion
	}
	if c.Name == "" && present["name"] == nil {
		host, _ := os.Hostname() // the check of the file refuses an empty name
		c.Name, _, _ = strings.Cut(strings.ToLower(host), ".")
	}
	if c.Advertise == "" && present["advertise"] == nil {
		c.Advertise, err = onlyAddress()
	}
	return c, err
}

func onlyAddress() (string, error) {
	all, err := net.InterfaceAddrs()
	if err != nil {
		return "", fmt.Errorf("list the addresses of this host: %w", err)
	}

	var found []string
	for _, a := range all {
		if n, ok := a.(*net.IPNet); ok && n.IP.IsGlobalUnicast() && n.IP.To4() != nil {
			found = append(found, n.IP.String())
		}
	}
	if len(found) != 1 {
		return "", fault.New(fault.Invalid, "usage", "this host has %d IPv4 addresses %v", len(found), found).
			Do("add --advertise with the name or address at which agents and controllers reach it")
	}
	return found[0], nil
}

func set(mapping *yaml.Node, key string, value any) {
	n := &yaml.Node{}
	_ = n.Encode(value) // strings, and lists and maps of them, always encode

	for i := 0; i+1 < len(mapping.Content); i += 2 {
		if mapping.Content[i].Value == key {
			n.LineComment, mapping.Content[i+1] = mapping.Content[i+1].LineComment, n
			return
		}
	}
	mapping.Content = append(mapping.Content, &yaml.Node{Kind: yaml.ScalarNode, Value: key}, n)
}
