package main

import (
	"context"
	"io"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/server/datadir"
	"github.com/cassandra-security-manager/csm/controller/server/hostsetup"
	"github.com/cassandra-security-manager/csm/controller/server/settings"
	"github.com/cassandra-security-manager/csm/controller/server/setup"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/host/atomicfile"
	"github.com/cassandra-security-manager/csm/shared/pki/identity"
	"github.com/cassandra-security-manager/csm/shared/term"
	"github.com/cassandra-security-manager/csm/shared/text/textfile"
)

// joinRequest holds the flags of join.
type joinRequest struct {
	choices        hostsetup.Choices
	peers          []string
	pin, tokenFile string
	start, noWait  bool
}

type joinResult struct {
	setup.JoinResult
	// Joined is false while the approval is pending.
	Joined bool `json:"joined"`
}

func joinCommand() *cobra.Command {
	var r joinRequest
	c := &cobra.Command{
		Use: "join", Short: "Join an existing system", Args: cobra.NoArgs,
		Long: "join sends a token to one of join_peers and prints the fingerprint of this controller's key. Then it waits until an\n" +
			"administrator has approved that fingerprint (csm system approve NAME --fingerprint …). If it is interrupted, run it again.\n" +
			"With --start you can repeat it at any time.",
		Example: "  csm-controller join --start --region us-east --join-peers csm1.example.net:9642 --pin sha256:9f2c… --token-file -\n" +
			"  csm-controller join --pin sha256:9f2c… --token-file /etc/csm/controller.token --timeout 10m",
		RunE: func(cmd *cobra.Command, _ []string) error { return r.run(cmd) },
	}

	f := c.Flags()
	r.choices.AddFlags(f)
	f.StringSliceVar(&r.peers, "join-peers", nil, "running controllers, host:9642 (default: join_peers)")
	f.StringVar(&r.pin, "pin", "", "fingerprint of the system CA (sha256:…), printed by init and by csm status")
	f.StringVar(&r.tokenFile, "token-file", "", "file that holds the one-time token; - is standard input")
	f.BoolVar(&r.start, "start", false, "run the controller afterwards: as root with the package its service, else in the foreground")
	f.BoolVar(&r.noWait, "no-wait", false, "print the fingerprint and exit; repeat the command after the approval")
	_ = c.MarkFlagRequired("pin")
	_ = c.MarkFlagRequired("token-file")
	return c
}

func (r *joinRequest) run(cmd *cobra.Command) error {
	g := term.Of(cmd)
	r.choices.FillsAll = true
	cfg, service, err := prepareHost(cmd, r.choices, r.peers)
	if err != nil {
		return err
	}
	token, err := r.readToken(g.In)
	if err != nil {
		return err
	}

	if isAttended(g) && !setup.Installed(cfg) {
		g.Say("An administrator must confirm the key below. Paste it where init waits, or run the command with it.")
	}

	var res joinResult
	switch {
	case r.start && setup.Installed(cfg):
		res, err = r.checkMember(cfg)
	case r.start && service != nil:
		args := []string{"join", "--token-file", "-", "--join-peers", strings.Join(cfg.JoinPeers, ",")}
		err = service.Run(cmd.Context(), g, token, &res, append(args, givenFlags(cmd, "pin", "no-wait", "timeout", "verbose")...)...)
	default:
		res, err = r.ask(cmd, cfg, token)
	}
	if err != nil {
		return err
	}

	var p term.Pairs
	if res.Joined {
		p.Add("system", "%s", res.SystemID)
	}
	p.Add("controller", "%s, key %s", res.Controller, res.Fingerprint)
	if err := g.Print(term.View{Object: res, Pairs: p}); err != nil || !res.Joined {
		return err
	}

	if r.start && isAttended(g) {
		g.Say("next: if init waits on the first controller, it says what follows")
	}
	switch {
	case r.start && service != nil:
		return service.Start(cmd.Context(), g)
	case r.start:
		if r.choices.Region != "" { // as in the command that init prints
			hostsetup.MakeBackupFolder(g, options(cmd).Path, cfg)
		}
		return serve(cmd, cfg)
	case !g.Machine():
		g.Say("next: %s", startCommand(cmd))
	}
	return nil
}

// isAttended reports whether a person reads along.
func isAttended(g *term.Global) bool { return term.Terminal(g.Err) && !g.Machine() }

func (r *joinRequest) readToken(stdin io.Reader) (_ string, err error) {
	var text []byte
	if r.tokenFile == "-" {
		text, err = io.ReadAll(io.LimitReader(stdin, 1024))
	} else {
		text, err = os.ReadFile(r.tokenFile)
	}

	if err != nil {
		return "", fault.Wrap(err, fault.Invalid, "no-token", "the token cannot be read").
			Do("make one with `csm system join-command` and name its file with --token-file")
	}

	text, err = textfile.Decode(r.tokenFile, text)
	return strings.TrimSpace(string(text)), err
}

// checkMember answers a repeated join, unless the controller belongs to another system.
func (r *joinRequest) checkMember(cfg settings.Config) (res joinResult, err error) {
	pin, err := identity.ParsePin(r.pin)
	if err != nil {
		return res, err
	}
	_, roots, err := datadir.Dir(cfg.DataDir).ReadChain()
	if err != nil {
		return res, err
	}
	if _, err := identity.PinnedRoot(roots, pin); err != nil {
		return res, fault.New(fault.Conflict, "already-initialised", "%s holds a controller of a system with another pin", cfg.DataDir).
			Do("check --pin; to replace the controller, first use `csm-controller reset-identity`")
	}

	in, err := describeInstalled(cfg)
	return joinResult{setup.JoinResult{SystemID: in.SystemID, Controller: in.Controller, Fingerprint: in.Fingerprint}, true}, err
}

// ask requests admission. A pending request continues only with its first token, so that is saved until the join is complete.
func (r *joinRequest) ask(cmd *cobra.Command, cfg settings.Config, token string) (joinResult, error) {
	g := term.Of(cmd)
	ctx, stop := context.WithCancel(cmd.Context())
	defer stop()
	if r.noWait || cmd.Flags().Changed("timeout") { // no default timeout while a person compares the key
		var cancel context.CancelFunc
		ctx, cancel = g.Context(ctx)
		defer cancel()
	}

	saved, pending, troubled := filepath.Join(cfg.DataDir, "pending.token"), false, map[string]bool{}
	opt := setup.JoinOptions{Pin: r.pin, Token: token, Key: func(fingerprint string) { g.Say("key of this controller: %s", fingerprint) }}
	opt.Trouble = func(address string, err error) {
		if !troubled[address] {
			g.Say("%s: %v; trying again", address, err)
		}
		troubled[address] = true
	}
	opt.Waiting = func(fingerprint string) {
		if pending {
			return
		}
		if err := atomicfile.Replace(saved, []byte(opt.Token), 0o600); err != nil {
			g.Say("keep this token until the join is complete: %v", err)
		}

		g.Say("waiting for approval: csm system approve %s --fingerprint %s", cfg.Name, fingerprint)
		if pending = true; r.noWait {
			stop()
		}
	}

	res, err := setup.Join(ctx, cfg, opt)
	if first, _ := os.ReadFile(saved); len(first) > 0 && fault.HasReason(err, "key-in-use") {
		opt.Token = string(first)
		res, err = setup.Join(ctx, cfg, opt)
	}
	if fault.HasReason(err, "token-used") { // the controllers store their remedy, so its words cannot change
		f := fault.From(err)
		return joinResult{}, f.Do("%s: repeat init on the first controller, or run `csm system join-command`", f.Remedy)
	}
	if pending && r.noWait {
		return joinResult{JoinResult: res}, nil
	}
	if err == nil {
		_ = os.Remove(saved) // the token is spent
	}
	return joinResult{res, true}, err
}
