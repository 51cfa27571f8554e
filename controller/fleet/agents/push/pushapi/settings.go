package pushapi

import (
	"cmp"
	"context"
	"net/http"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/fleet/agents/push"
	"github.com/cassandra-security-manager/csm/controller/fleet/agents/push/sshhost"
	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// SSHHost is an SSH server and the keys that identify it.
type SSHHost struct {
	Address string   `json:"address" maxLength:"270" example:"db1.example.net:22"`
	User    string   `json:"user,omitempty" maxLength:"64" example:"deploy" doc:"default: the user of the push settings"`
	Keys    []string `json:"keys" maxItems:"32" example:"[\"ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIMPD4Xc+mM1KWew3Pd766VtUN2qkJtrc0kuxQWc8bTjj\"]" doc:"lines of known_hosts without the host names; @cert-authority and @revoked work"`
}

// PushSettings say how the controllers log in to a cluster's push targets. They never show the private key.
type PushSettings struct {
	Name            string    `json:"name" example:"tenants/default/clusters/prod/pushSettings"`
	User            string    `json:"user" example:"deploy"`
	RunAs           string    `json:"runAs" example:"cassandra"`
	UploadDir       string    `json:"uploadDir" example:"/tmp"`
	Mode            string    `json:"mode" enum:"observe,stage,manage"`
	JumpHosts       []SSHHost `json:"jumpHosts,omitempty"`
	VaultKey        string    `json:"vaultKey,omitempty" example:"prod"`
	PublicKey       string    `json:"publicKey,omitempty" doc:"for authorized_keys; empty if the key is in Vault"`
	Certificate     string    `json:"certificate,omitempty"`
	SudoRule        string    `json:"sudoRule,omitempty" doc:"the line of sudoers that a push needs"`
	InstallSudoRule string    `json:"installSudoRule,omitempty" doc:"the line of sudoers that :installAgent needs"`
}

// PushSettingsChange creates or changes settings. A field that is left out keeps its value.
type PushSettingsChange struct {
	User        string     `json:"user,omitempty" maxLength:"64" example:"deploy" doc:"logs in over SSH; required at first"`
	RunAs       string     `json:"runAs,omitempty" maxLength:"64" example:"cassandra" doc:"the user of Cassandra; default cassandra"`
	UploadDir   string     `json:"uploadDir,omitempty" maxLength:"1024" example:"/tmp" doc:"holds the agent while it runs; default /tmp"`
	Mode        string     `json:"mode,omitempty" enum:"observe,stage,manage" doc:"default manage"`
	JumpHosts   *[]SSHHost `json:"jumpHosts,omitempty" maxItems:"3"`
	NewKey      bool       `json:"newKey,omitempty" doc:"generate a key; the default for new settings"`
	PrivateKey  string     `json:"privateKey,omitempty" writeOnly:"true" doc:"a key without a passphrase, at most 16 KiB"`
	VaultKey    string     `json:"vaultKey,omitempty" maxLength:"63" doc:"name of a secret in the tenant's folder below push.vault"`
	Certificate *string    `json:"certificate,omitempty" maxLength:"16384" doc:"SSH user certificate for the key; empty removes it"`
}

const maxPrivateKey = 16 << 10

// applyTo applies the change to s, and returns the key that replaces the stored one, if any. A new key drops the old
// key's certificate.
func (c PushSettingsChange) applyTo(s *push.Settings) (key keyring.Secret, err error) {
	s.User, s.RunAs = cmp.Or(c.User, s.User), cmp.Or(c.RunAs, s.RunAs)
	s.UploadDir, s.Mode = cmp.Or(c.UploadDir, s.UploadDir), cmp.Or(c.Mode, s.Mode)
	if c.JumpHosts != nil {
		s.Jumps = nil
		for _, h := range *c.JumpHosts {
			s.Jumps = append(s.Jumps, sshhost.Host(h))
		}
	}
	if c.NewKey || c.PrivateKey != "" || c.VaultKey != "" {
		s.VaultKey, s.Certificate = c.VaultKey, ""
	}
	if c.Certificate != nil {
		s.Certificate = strings.TrimSpace(*c.Certificate)
	}
	switch {
	case len(c.PrivateKey) > maxPrivateKey:
		return key, fault.New(fault.Invalid, "bad-ssh-key", "the SSH key is longer than 16 KiB").Do("check the file")
	case c.NewKey && c.PrivateKey != "":
		return key, fault.New(fault.Invalid, "two-keys", "a new key excludes a given one").Do("choose one")
	case c.NewKey:
		return push.NewKey()
	}
	return keyring.NewSecret([]byte(c.PrivateKey)), nil
}

type (
	clusterRead struct {
		rest.ClusterPath
		rest.Read
	}
	clusterChange struct {
		rest.ClusterPath
		rest.Created
	}
	withBody[T any] struct {
		rest.ClusterPath
		rest.Created
		Body T
	}
)

func (s api) settingsRoutes() {
	rest.Handle(s.API, operation("getPushSettings", http.MethodGet, "/pushSettings", "Get how the controllers log in over SSH"),
		"pushSettings:get", func(ctx context.Context, in *clusterRead) (*rest.One[PushSettings], error) {
			return s.settings(ctx, in.Name())
		})
	rest.Handle(s.API, operation("updatePushSettings", http.MethodPost, "/pushSettings:update", "Set how the controllers log in over SSH"),
		"pushSettings:update", s.updateSettings)
	rest.Handle(s.API, operation("deletePushSettings", http.MethodDelete, "/pushSettings", "Delete the push settings with their SSH key"),
		"pushSettings:delete", func(ctx context.Context, in *clusterChange) (*struct{}, error) {
			return nil, s.pusher.Propose(ctx, rest.Actor(ctx), in.Name(), &clusterv1.DeletePushSettings{Cluster: in.Name()})
		})
	s.Dangerous(rest.Danger{Effects: []string{"the SSH key in the keyring is deleted"}}, "deletePushSettings")
}

func (s api) updateSettings(ctx context.Context, in *withBody[PushSettingsChange]) (*rest.One[PushSettings], error) {
	if err := s.Lookup(ctx, in.Name()); err != nil {
		return nil, err
	}
	settings, err := push.ReadSettings(ctx, s.pusher.Store, in.Name())
	if err != nil && !fault.HasReason(err, push.NoSettings) {
		return nil, err
	}
	key, err := in.Body.applyTo(&settings)
	if err != nil {
		return nil, err
	}
	if err := s.pusher.SaveSettings(ctx, rest.Actor(ctx), in.Name(), settings, key); err != nil {
		return nil, err
	}
	return s.settings(ctx, in.Name())
}

func (s api) settings(ctx context.Context, cluster string) (*rest.One[PushSettings], error) {
	x, err := push.ReadSettings(ctx, s.pusher.Store, cluster)
	if err != nil {
		return nil, err
	}
	v := PushSettings{Name: push.SettingsName(cluster), User: x.User, RunAs: x.RunAs, UploadDir: x.UploadDir, Mode: x.Mode,
		VaultKey: x.VaultKey, PublicKey: x.PublicKey, Certificate: x.Certificate, SudoRule: x.SudoRule(), InstallSudoRule: x.InstallSudoRule()}
	for _, h := range x.Jumps {
		v.JumpHosts = append(v.JumpHosts, SSHHost(h))
	}
	return &rest.One[PushSettings]{Body: v}, nil
}
