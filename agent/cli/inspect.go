package cli

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/agent/node"
	"github.com/cassandra-security-manager/csm/agent/node/decide"
	"github.com/cassandra-security-manager/csm/agent/node/nodestatus"
	"github.com/cassandra-security-manager/csm/shared/cassandra/readiness"
	"github.com/cassandra-security-manager/csm/shared/cassandra/safety"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/pki/keystore"
	"github.com/cassandra-security-manager/csm/shared/term"
)

func itoa(n uint64) string { return strconv.FormatUint(n, 10) }

type inspection struct {
	Config      string              `json:"config"`
	Product     string              `json:"product,omitempty"`
	ClusterName string              `json:"clusterName"`
	Listen      string              `json:"listenAddress"`
	Broadcast   string              `json:"broadcastAddress"`
	RPC         string              `json:"rpcAddress"`
	StoragePort uint16              `json:"storagePort"`
	NativePort  uint16              `json:"nativePort"`
	Datacenter  string              `json:"datacenter,omitempty"`
	Rack        string              `json:"rack,omitempty"`
	Version     string              `json:"version,omitempty"`
	Running     bool                `json:"running"`
	Names       []string            `json:"requiredNames"`
	Stores      []inspectedStore    `json:"stores"`
	Findings    []cassandra.Finding `json:"findings"`
	inspectedPorts
	// Report is what the controllers would say of this node alone.
	Report readiness.NodeReport `json:"report"`
	// Safety is the verdict on its files. They can show a weakness, but not that there is none.
	Safety safety.Verdict `json:"safety"`
}

type inspectedStore struct {
	Name       string `json:"name"`
	Format     string `json:"format"`
	Keystore   string `json:"keystore"`
	Truststore string `json:"truststore"`
	// TrustUnused: Cassandra does not load the truststore.
	TrustUnused bool                     `json:"truststoreUnused,omitempty"`
	Manageable  bool                     `json:"manageable"`
	Ports       []string                 `json:"ports"`
	Leaf        *certificate.Description `json:"leaf,omitempty"`
	Anchors     int                      `json:"anchors"`
	Problems    []keystore.Problem       `json:"problems,omitempty"`
	Unread      string                   `json:"unread,omitempty"`
}

func inspectCommand() *cobra.Command {
	return &cobra.Command{Use: "inspect [INSTANCE | CASSANDRA.YAML]",
		Short: "Show how the agent reads cassandra.yaml and its keystores, and what is wrong", Args: cobra.MaximumNArgs(1),
		Long: "inspect reads cassandra.yaml and the keystores that it names. It changes nothing and needs neither a controller nor a running Cassandra.\n" +
			"If Cassandra runs, it lists its ports, and tries without a login those that other hosts can reach. They change no exit code.\n" +
			"Exit code 10 when something is wrong.",
		Example: "  csm-agent inspect\n  csm-agent inspect /etc/cassandra/cassandra.yaml -o json",
		RunE: func(cmd *cobra.Command, args []string) error {
			conf, err := load(cmd)
			if err != nil {
				return err
			}
			list, err := instances(conf, args)
			if err != nil {
				return err
			}
			g := term.Of(cmd)
			bad := 0
			var items []any
			var text strings.Builder
			for _, in := range list {
				inst, _, err := nodestatus.Reading(conf, in).Read(in.Config)
				if err != nil {
					return err
				}
				x := inspect(cmd, inst, g)
				if x.Report, x.Safety, err = report(cmd.Context(), conf, in, inst, x.facts, g.Now()); err != nil {
					return err
				}
				bad += x.wrong()
				items = append(items, x)
				x.write(&text)
			}
			var object any = items
			if len(items) == 1 {
				object = items[0]
			}
			if err := g.Print(term.View{Object: object, Items: items, Name: func(i any) string { return i.(inspection).Config },
				Text: text.String()}); err != nil {
				return err
			}
			if bad == 1 {
				return fault.New(fault.Differs, "findings", "one thing is wrong").Do("the remedy is shown above")
			}
			if bad > 0 {
				return fault.New(fault.Differs, "findings", "problems found: %d", bad).Do("the remedies are shown above")
			}
			return nil
		}}
}

// wrong counts what is wrong with the node as it is.
func (x inspection) wrong() (n int) {
	for _, f := range x.Report.Findings {
		if f.Severity == readiness.Blocker || f.Severity == readiness.Error {
			n++
		}
	}
	for _, s := range x.Stores {
		n += len(s.Problems)
		if s.Unread != "" {
			n++
		}
	}
	return n
}

func inspect(cmd *cobra.Command, i *cassandra.Instance, g *term.Global) inspection {
	x := inspection{Config: i.ConfigPath, Product: i.Product, ClusterName: i.ClusterName, Listen: i.Listen.String(), RPC: i.RPC.String(),
		StoragePort: i.StoragePort, NativePort: i.NativePort, Datacenter: i.Datacenter, Rack: i.Rack, Version: i.Process.Version,
		Running: !node.Detect(cmd.Context(), i).Down(), Findings: i.Findings}
	if i.Broadcast.IsValid() {
		x.Broadcast = i.Broadcast.String()
	}
	names := i.RequiredNames()
	for _, h := range i.HostNames {
		if !h.IsSeed {
			names.DNS = append(names.DNS, h.Name)
		}
	}
	x.Names = strings.Split(names.String(), ", ")
	for _, s := range i.Stores {
		x.Stores = append(x.Stores, inspectStore(i, s, g))
	}
	x.inspectedPorts = inspectPorts(cmd.Context(), i, x.Running, g.Now())
	return x
}

func inspectStore(i *cassandra.Instance, s *cassandra.Store, g *term.Global) inspectedStore {
	out := inspectedStore{Name: s.Name, Format: string(s.Format), Keystore: s.KeystorePath, Truststore: s.TruststorePath,
		TrustUnused: s.TrustUnused, Manageable: s.Manageable}
	for _, p := range s.Ports {
		out.Ports = append(out.Ports, fmt.Sprintf("%s:%d", p.Address, p.Port))
	}
	ks, ts, err := readPair(s)
	if err != nil {
		out.Unread = err.Error()
		return out
	}
	if ks == nil && len(ts) == 0 {
		return out
	}
	if ks != nil {
		d := certificate.Describe(ks.Leaf())
		out.Leaf = &d
	}
	out.Anchors = len(ts)
	out.Problems = s.Check(ks, ts, keystore.Expect{Now: g.Now(), Names: i.RequiredNamesFor(s.Name), MinRemaining: repairFloor(s, ks)})
	return out
}

// repairFloor returns the remaining lifetime below which a leaf should have been renewed. Another CA may sign for only a day.
func repairFloor(s *cassandra.Store, ks *keystore.KeyStore) time.Duration {
	if ks == nil || !s.ExternalCA.Signed(ks.Chain) {
		return decide.RepairFloor
	}
	return decide.Floor(decide.StoreView{NotBefore: ks.Leaf().NotBefore, NotAfter: ks.Leaf().NotAfter})
}

// readFile reads a store, bounded; an absent one is nil.
func readFile(path string) ([]byte, error) {
	fi, err := os.Stat(path)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil, nil
	case err != nil:
		return nil, fault.Wrap(err, fault.Internal, "store-unreadable", "the store cannot be read").Do("run this as the agent's user")
	case fi.Size() > keystore.MaxSize:
		return nil, fault.New(fault.Invalid, "keystore-too-large", "%s has %d bytes", path, fi.Size())
	}
	data, err := os.ReadFile(path)
	if err != nil {
		return nil, fault.Wrap(err, fault.Internal, "store-unreadable", "the store cannot be read").Do("run this as the agent's user")
	}
	return data, nil
}

// readPair reads the pair of files; absent files are nil without a fault.
func readPair(s *cassandra.Store) (*keystore.KeyStore, certs, error) {
	var ks *keystore.KeyStore
	data, err := readFile(s.KeystorePath)
	if err != nil {
		return nil, nil, err
	}
	if data != nil {
		if ks, err = keystore.DecodeKeyStore(s.Format, data, s.KeystorePassword); err != nil {
			return nil, nil, err
		}
	}
	if data, err = readFile(s.TruststorePath); err != nil || data == nil {
		return ks, nil, err
	}
	ts, err := keystore.DecodeTrustStore(s.Format, data, s.TruststorePassword)
	return ks, ts, err
}

func (x inspection) write(b *strings.Builder) {
	line := func(key, format string, args ...any) {
		if v := fmt.Sprintf(format, args...); v != "" {
			fmt.Fprintf(b, "%-12s %s\n", key, v)
		}
	}
	line("config", "%s", x.Config)
	line("product", "%s", x.Product)
	line("cluster", "%s", x.ClusterName)
	line("place", "%s", strings.Trim(x.Datacenter+"/"+x.Rack, "/"))
	line("cassandra", "%s", strings.TrimSpace(map[bool]string{true: "running ", false: "not running "}[x.Running]+x.Version))
	line("internode", "%s:%d, peers know it as %s", x.Listen, x.StoragePort, orElse(x.Broadcast, "an address that the snitch finds"))
	line("cql", "%s:%d", x.RPC, x.NativePort)
	line("names", "%s", strings.Join(x.Names, ", "))
	for _, s := range x.Stores {
		fmt.Fprintf(b, "\nstore %s, %s, on %s: %s\n", s.Name, s.Format, strings.Join(s.Ports, " and "),
			map[bool]string{true: "can be managed", false: "can only be observed"}[s.Manageable])
		line("  keystore", "%s", s.Keystore)
		if !s.TrustUnused {
			line("  truststore", "%s", s.Truststore)
		}
		switch {
		case s.Unread != "":
			line("  content", "not read: %s", s.Unread)
		case s.Leaf == nil:
			line("  content", "none yet")
		default:
			line("  leaf", "%s until %s, %s, by %s", s.Leaf.SHA256[:16], s.Leaf.NotAfter.Format("2006-01-02"),
				s.Leaf.KeyAlgorithm, s.Leaf.Issuer)
			line("  anchors", "%s",
				map[bool]string{true: "not needed: the port asks for no client certificate", false: strconv.Itoa(s.Anchors)}[s.TrustUnused])
		}
		for _, p := range s.Problems {
			fmt.Fprintf(b, "  %s: %s\n    do: %s\n", p.Code, p.Message, p.Remedy)
		}
	}
	x.writePorts(b)
	if len(x.Report.Findings)+len(x.Report.Unseen) > 0 {
		b.WriteString("\n")
	}
	for _, f := range x.Report.Findings {
		fmt.Fprintf(b, "%-8s %s: %s\n", f.Severity, f.Code, f.Message)
		if f.Evidence != "" {
			fmt.Fprintf(b, "         seen: %s\n", f.Evidence)
		}
		if f.Remedy != "" {
			fmt.Fprintf(b, "         do: %s\n", f.Remedy)
		}
	}
	for _, u := range x.Report.Unseen {
		fmt.Fprintf(b, "unseen   %s: %s\n", u.What, u.Why)
	}
	fmt.Fprintf(b, "\n%s\n", x.Safety.Text)
}
