// Package dev is `csm-controller dev`: one real controller on loopback, with everything that a trial needs.
//
// It owns one folder and one context of csm. It refuses a folder that it did not create, and never changes another context.
// Every step checks what exists, so the command can be interrupted and repeated.
package dev

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/controller/platform/health/older"
	"github.com/cassandra-security-manager/csm/controller/server"
	"github.com/cassandra-security-manager/csm/controller/server/firstrun"
	"github.com/cassandra-security-manager/csm/controller/server/localadmin"
	"github.com/cassandra-security-manager/csm/controller/server/settings"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/host/shell"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
)

const (
	adminName   = "admin"
	clusterName = "dev"
	nodeName    = "n1"
	tokenTTL    = 24 * time.Hour
	// electionWait bounds the wait for the controller to elect itself.
	electionWait = time.Minute
)

// Command is `csm-controller dev`.
func Command() *cobra.Command {
	var dir string
	var port int
	var allInterfaces bool
	c := &cobra.Command{Use: "dev", Short: "Run a trial controller on this machine, and print the next commands", Args: cobra.NoArgs,
		Long: "dev starts one controller on 127.0.0.1 with a root CA, an administrator, the cluster dev, its gateway and a context for csm.\n" +
			"It runs until Ctrl-C and continues from its folder at the next start. It is for a Cassandra on the same machine.\n" +
			"Do not use it in production: the folder holds the CA, the key that opens it, and any backups.",
		Example: "  csm-controller dev\n  csm-controller dev --dir ./trial --port 19640",
		RunE: func(cmd *cobra.Command, _ []string) error {
			if cmd.Flags().Changed("config") {
				return fault.New(fault.Invalid, "usage", "dev writes its own configuration").Do("choose its folder with --dir")
			}
			f, err := chooseFolder(dir, term.Of(cmd).Env)
			if err != nil {
				return err
			}
			return run(cmd, f, port, allInterfaces)
		}}
	c.Flags().StringVar(&dir, "dir", "", "folder for the controller's state (default ~/.local/state/csm/dev)")
	c.Flags().IntVar(&port, "port", 0, "first of seven ports (default: 9640, or the next free block)")
	c.Flags().BoolVar(&allInterfaces, "all-interfaces", false, "let other hosts reach the API, the agents' port and the gateway, as a container needs")
	return c
}

func run(cmd *cobra.Command, f folder, port int, allInterfaces bool) error {
	g := term.Of(cmd)
	quiet, err := term.Log{Level: "error", Format: "text"}.Logger(g.Err)
	if err != nil {
		return err
	}
	cfg, err := f.open(cmd.Context(), port, quiet)
	if err != nil {
		return err
	}
	if localadmin.IsServing(cmd.Context(), cfg) {
		if isStopping(cmd, f, cfg) {
			return fault.New(fault.Unavailable, "shutting-down", "the controller in %s is shutting down", f).Do("run this command again in a few seconds")
		}

		g.Say("the controller in %s is already running", f)
		return announce(cmd, f, cfg)
	}
	log, err := cfg.Log.Logger(g.Err)
	if err != nil {
		return err
	}
	served := cfg
	if allInterfaces {
		served = onAllInterfaces(cfg)
	}
	ctx, stop := context.WithCancel(cmd.Context())
	defer stop()
	ready, ended := make(chan struct{}), make(chan error, 1)
	go func() { ended <- server.Run(ctx, served, log, func() { close(ready) }) }()
	select {
	case err = <-ended:
	case <-ready:
		if err = announce(cmd, f, cfg); err != nil {
			stop()
			<-ended
			break
		}
		g.Say("The controller runs in this terminal. Ctrl-C stops it, and the same command starts it again.")
		err = <-ended
	}
	if cmd.Context().Err() != nil {
		return nil
	}
	return err
}

// isStopping reports whether the controller only serves out its last seconds. announce deals with all other failures.
func isStopping(cmd *cobra.Command, f folder, cfg settings.Config) bool {
	s, err := login(cmd, f, cfg)
	if err != nil {
		return false
	}

	err = s.Ready(s.Client.Servers[0])
	if !fault.HasReason(err, "not-ready") {
		return false
	}

	check, _ := older.CutCode(fault.From(err).Message)
	return check == "running"
}

// trial is what the command prints.
type trial struct {
	Folder  string `json:"folder"`
	Server  string `json:"server"`
	Pin     string `json:"pin"`
	Context string `json:"context"`
	// LoginLink works once. Each run of the command replaces it.
	LoginLink string `json:"loginLink,omitempty"`
	// Join has a new token only until the node has joined.
	Join   string `json:"joinCommand"`
	Adopt  string `json:"adoptCommand"`
	Secure string `json:"secureCommand"`
}

// announce prepares the cluster and the context, and prints the next commands.
func announce(cmd *cobra.Command, f folder, cfg settings.Config) error {
	ctx, cancel := context.WithTimeout(cmd.Context(), electionWait)
	defer cancel()
	s, err := login(cmd, f, cfg)
	for renewed := false; err != nil; s, err = login(cmd, f, cfg) {
		if fault.Is(err, fault.Unauthenticated) && !renewed { // the certificate expired while the trial rested
			_ = os.Remove(f.adminFile()) // AddAdmin refuses the file if it is still there
			_, err = localadmin.Add(ctx, cfg, adminName, "", f.adminFile())
			renewed = err == nil
		}
		if err != nil && (!fault.Is(err, fault.Unavailable) || cli.Pause(ctx, 100*time.Millisecond) != nil) {
			return err
		}
	}
	token, err := invite(s)
	if err != nil {
		return err
	}
	if err := createGateway(s, cfg); err != nil {
		s.Say("no gateway for applications: %v; %s", err, fault.From(err).Remedy)
	}
	if err := setUpBackups(s); err != nil {
		s.Say("no folder for backups: %v", err)
	}
	name, isDefault, err := cli.SaveContext(s.Env, s.Target)
	if err != nil {
		return err
	}
	t := trial{Folder: string(f), Server: s.Target.Servers[0], Pin: s.Target.CAPin, Context: name}
	t.LoginLink, err = firstrun.LoginLink(s, api.CreateUserRequest{Username: adminName}, tokenTTL)
	if err != nil {
		s.Say("no login link for the web interface: %v; %s", err, fault.From(err).Remedy)
	}
	join := cli.AgentJoin{Program: sibling("csm-agent"), Controllers: []string{cfg.Listen.Agents}, Pin: t.Pin, Cluster: clusterName,
		Node: nodeName, Mode: "manage", Token: token}
	if t.Join = join.String(); token == "" {
		t.Join = shell.Join(join.Program, "join", "--start")
	}
	t.Secure = shell.Join(sibling("csm"), "cluster", "secure", clusterName)
	if t.Adopt = shell.Join(sibling("csm"), "cluster", "adopt", clusterName); !isDefault {
		t.Adopt += " --context " + name
		t.Secure += " --context " + name
	}
	return s.Print(term.View{Object: t, Text: t.text(token != ""), Name: func(any) string { return name }})
}

// login returns a session once the controller serves consistent reads.
func login(cmd *cobra.Command, f folder, cfg settings.Config) (*cli.Session, error) {
	pin, err := f.pin()
	if err != nil {
		return nil, err
	}
	s, err := cli.Connect(cmd, cli.Context{Name: clusterName, Servers: []string{"https://" + cfg.Listen.API}, CAPin: pin,
		Tenant: resource.DefaultTenant, Cluster: clusterName, Auth: cli.Auth{Cert: f.adminFile(), Key: f.adminFile()}})
	if err != nil {
		return nil, err
	}
	ctx, cancel := s.Global.Context(cmd.Context())
	defer cancel()
	_, _, err = cli.Do(ctx, s, op.ListClusters(s.TenantName()).With(op.Linearizable()))
	return s, err
}

// invite creates the cluster and a token for its node. The token is empty if the node has joined.
func invite(s *cli.Session) (token string, err error) {
	cluster := resource.Cluster(resource.DefaultTenant, clusterName)
	if _, _, err = cli.Get(s, op.GetCluster(cluster)); fault.Is(err, fault.NotFound) {
		_, _, err = cli.Send(s, op.CreateCluster(s.TenantName(), api.CreateClusterRequest{ID: clusterName, Authority: "root"}))
	}
	if err != nil {
		return "", err
	}
	request := api.JoinTokenBody{Node: nodeName, TTL: tokenTTL.String()}
	switch n, _, err := cli.Get(s, op.GetNode(cluster+"/nodes/"+nodeName)); {
	case fault.Is(err, fault.NotFound):
		// These are the names of Apache's cassandra.yaml. `csm cluster adopt` adds those that the node really has.
		request.DNS, request.IPs = []string{"localhost"}, []string{"127.0.0.1"}
	case err != nil || n.Incarnation > 0:
		return "", err
	}
	t, _, err := cli.Send(s, op.CreateJoinToken(cluster, request))
	return t.Token, err
}

func (t trial) text(first bool) string {
	var b strings.Builder
	fmt.Fprintf(&b, "Trial controller at %s, not for production.\n  state:    %s\n  context:  %s\n", t.Server, t.Folder, t.Context)
	if t.LoginLink != "" {
		fmt.Fprintf(&b, "  browser:  %s\n            (logs you in once; `csm user link %s` prints a new link)\n", t.LoginLink, adminName)
	}
	b.WriteString("\n")
	if first {
		b.WriteString("Next, in a second terminal, as the user of Cassandra or with sudo.\n" +
			"--mode manage lets the agent write stores. It leaves existing ones alone until you confirm the plan.\n")
	} else {
		b.WriteString("The node has joined. If its agent is not running, start it as you did before:\n")
	}
	fmt.Fprintf(&b, "\n  %s\n\nThen, in a third terminal:\n\n  %s\n\n", t.Join, t.Secure)
	fmt.Fprintf(&b, "If Cassandra has TLS already, first run: %s\n\n", t.Adopt)
	return b.String()
}

// sibling returns how to call another program of CSM. The path is absolute unless both the shell and sudo find the name.
func sibling(name string) string {
	self, err := os.Executable()
	if err != nil {
		return name
	}
	path := filepath.Join(filepath.Dir(self), name)
	if _, err := exec.LookPath(path); err != nil || filepath.Dir(path) == "/usr/bin" {
		return name
	}
	return path
}
