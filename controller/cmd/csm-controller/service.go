package main

import (
	"encoding/hex"
	"path/filepath"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/server/datadir"
	"github.com/cassandra-security-manager/csm/controller/server/hostsetup"
	"github.com/cassandra-security-manager/csm/controller/server/localadmin"
	"github.com/cassandra-security-manager/csm/controller/server/settings"
	"github.com/cassandra-security-manager/csm/controller/server/setup"
	"github.com/cassandra-security-manager/csm/shared/host/systemd"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// prepareHost writes and loads controller.yaml. The service is nil unless the caller can start the package's unit.
func prepareHost(cmd *cobra.Command, choices hostsetup.Choices, peers []string) (settings.Config, *hostsetup.Service, error) {
	path := options(cmd).Path
	if choices.FillsAll {
		_, err := load(cmd)
		choices.FillsAll = err != nil // the file and the environment may say it all
	}
	if err := choices.Write(path, peers); err != nil {
		return settings.Config{}, nil, err
	}

	cfg, err := load(cmd)
	if err != nil {
		return cfg, nil, err
	}

	service := hostsetup.FindService(cmd.Context(), path, cfg)
	if service != nil {
		service.PrefersFile = choices.Seal == "file"
	}
	return cfg, service, nil
}

// startCommand returns the command that starts the controller on this host.
func startCommand(cmd *cobra.Command) string {
	if options(cmd).Path == defaultConfig && systemd.Show(cmd.Context(), settings.UnitName).Loaded() {
		return "systemctl enable --now csm-controller"
	}
	return "csm-controller run"
}

// givenFlags returns those of the named flags that the caller has set.
func givenFlags(cmd *cobra.Command, names ...string) (args []string) {
	for _, name := range names {
		if f := cmd.Flags().Lookup(name); f != nil && f.Changed {
			args = append(args, "--"+name+"="+f.Value.String())
		}
	}
	return args
}

// describeInstalled reads the identity of the controller in the data folder.
func describeInstalled(cfg settings.Config) (res setup.InitResult, err error) {
	d := datadir.Dir(cfg.DataDir)
	in, err := d.InstallationOf(cfg.Name)
	if err != nil {
		return res, err
	}
	chain, roots, err := d.ReadChain()
	if err != nil {
		return res, err
	}

	key, err := datadir.KeyHash(chain[0].PublicKey)
	return setup.InitResult{SystemID: in.SystemID, Controller: in.Name, Pin: datadir.PinOf(chain[0], roots),
		APIAddress: cfg.APIAddress(), Fingerprint: hex.EncodeToString(key[:])}, err
}

func (r *initRequest) createAsService(cmd *cobra.Command, s *hostsetup.Service, args []string) (res setup.InitResult, err error) {
	if err := r.chooseShare(cmd); err != nil {
		return res, err
	}
	defer r.Share.Zero()

	flags, share := r.passShare()
	err = s.Run(cmd.Context(), term.Of(cmd), share, &res, append(args, flags...)...)
	return res, err
}

// initService creates the system as the package's user, and starts its service. After a failure, the same command does what is left.
func (r *initRequest) initService(cmd *cobra.Command, s *hostsetup.Service, cfg settings.Config) (err error) {
	g, opt, isNew := term.Of(cmd), r.InitOptions, !setup.Installed(cfg)
	outputs := [][2]string{{"admin-out", opt.AdminOut}}
	if opt.RecoveryOut != "" {
		outputs = append(outputs, [2]string{"recovery-out", opt.RecoveryOut})
	}
	if opt.Root == "subordinate" {
		outputs = append(outputs, [2]string{"csr-out", opt.CSROut})
	}

	// The service's user writes the files into its own folder, under the names of their flags.
	args := append([]string{"init"}, givenFlags(cmd, "admin", "root", "key-protection", "signatures", "pki-url", "timeout")...)
	for _, o := range outputs {
		if err := localadmin.RefuseExisting(o[1]); isNew && err != nil {
			return err
		}
		args = append(args, "--"+o[0], filepath.Join(cfg.DataDir, o[0]))
	}

	var res setup.InitResult
	if isNew {
		res, err = r.createAsService(cmd, s, args)
	} else {
		res, err = describeInstalled(cfg)
	}
	if err != nil {
		return err
	}
	for _, o := range outputs {
		if err := s.MoveOut(o[0], o[1]); err != nil {
			return err
		}
	}

	pairs := initPairs(res)[:3] // an earlier run has named the files
	if isNew {
		if res.AdminFile, res.Recovery = opt.AdminOut, opt.RecoveryOut; res.Request != "" {
			res.Request = opt.CSROut
		}
		pairs = initPairs(res)
	}
	if err := g.Print(term.View{Object: res, Pairs: pairs}); err != nil {
		return err
	}
	return s.Start(cmd.Context(), g)
}
