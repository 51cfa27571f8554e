package setup

import (
	"context"
	"encoding/hex"
	"os"

	"github.com/google/uuid"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/platform/consensus/join"
	"github.com/cassandra-security-manager/csm/controller/server/datadir"
	"github.com/cassandra-security-manager/csm/controller/server/settings"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/host/atomicfile"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/pki/identity"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// JoinOptions holds the credentials and progress callbacks for Join.
type JoinOptions struct {
	// Pin of the system CA and one-time Token, both from `csm system join-command`.
	Pin, Token string
	// Key is called with the fingerprint of this controller's key before any peer is contacted. Waiting is called with
	// it whenever a peer answers that an administrator must still compare and approve it.
	Key     func(fingerprint string)
	Waiting func(fingerprint string)
	// Trouble is called for each address at which the request failed.
	Trouble func(address string, err error)
}

// JoinResult describes a completed join.
type JoinResult struct {
	SystemID    string `json:"systemId"`
	Controller  string `json:"controller"`
	Fingerprint string `json:"fingerprint"`
}

// Join makes this controller a member of an existing system. It waits until an administrator has approved its key.
func Join(ctx context.Context, cfg settings.Config, opt JoinOptions) (JoinResult, error) {
	var res JoinResult
	if len(cfg.JoinPeers) == 0 {
		return res, fault.New(fault.Invalid, "no-peers", "join_peers is empty").
			Do("name the cluster address (host:9642) of a running controller in controller.yaml")
	}
	if _, err := identity.ParsePin(opt.Pin); err != nil {
		return res, err
	}
	d := datadir.Dir(cfg.DataDir)
	nodeID, id, kek, err := joiner(d, cfg)
	if err != nil {
		return res, err
	}
	csr, err := certificate.NewRequest(id.Key, certificate.Names{})
	if err != nil {
		return res, err
	}
	key, err := datadir.KeyHash(id.Key.Public())
	if err != nil {
		return res, err
	}
	res.Controller, res.Fingerprint = cfg.Name, hex.EncodeToString(key[:])
	opt.Key(res.Fingerprint)
	admission, err := join.Request(ctx, join.Options{
		Addresses: cfg.JoinPeers, Pin: opt.Pin, Token: opt.Token, Name: cfg.Name, NodeID: nodeID,
		Region: cfg.Region, Zone: cfg.Zone, Advertise: cfg.ClusterAddress(), CSR: csr, KEKPublic: kek.Public(), Version: term.Version,
		Waiting: opt.Waiting, Trouble: opt.Trouble,
	})
	if err != nil {
		return res, err
	}
	res.SystemID = admission.ClusterID
	if err := d.WriteChain(datadir.RawCertificates(admission.Chain), datadir.RawCertificates(admission.Bundle)); err != nil {
		return res, err
	}
	if err := d.Finish(datadir.Installation{SystemID: admission.ClusterID, NodeID: nodeID, Name: cfg.Name}); err != nil {
		return res, err
	}
	return res, os.Remove(d.Path(datadir.JoiningFile))
}

func joiner(d datadir.Dir, cfg settings.Config) (nodeID string, id *datadir.Identity, kek *keyring.KEK, err error) {
	if b, err := os.ReadFile(d.Path(datadir.JoiningFile)); err == nil {
		key, err := d.ReadKey()
		if err != nil {
			return "", nil, nil, err
		}
		kek, err := settings.LoadKEK(d, cfg)
		return string(b), &datadir.Identity{Dir: d, Key: key}, kek, err
	}
	if err := cfg.Seal.CheckFirst(); err != nil {
		return "", nil, nil, err
	}
	if err := d.Claim(); err != nil {
		return "", nil, nil, err
	}
	if id, kek, err = CreateKeys(d, cfg); err != nil {
		return "", nil, nil, err
	}
	nodeID = uuid.NewString()
	return nodeID, id, kek, atomicfile.Replace(d.Path(datadir.JoiningFile), []byte(nodeID), 0o600)
}
