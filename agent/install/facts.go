package install

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/hex"
	"path/filepath"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/agent/install/storefs"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/cassandra/peerca"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/keystore"
	"github.com/cassandra-security-manager/csm/shared/pki/servedchain"
	"github.com/cassandra-security-manager/csm/shared/text/clip"
)

func (i *Installer) folder(site Site) folder {
	return folder{dir: filepath.Join(i.o.StateDir, site.Store.Name),
		d: storefs.Disk{Gate: func(do, path string) error { return i.o.Before(Op{Do: do, Path: path}) }}}
}

// Record returns the path of the store's record. `csm-agent release` may change that file while the agent runs.
func (i *Installer) Record(site Site) string { return i.folder(site).path("record.json") }

func (t *transaction) checkNow(p pair) []keystore.Problem {
	return t.site.Store.Check(p.key, p.anchors, keystore.Expect{Now: t.i.o.Now()})
}

// Facts describes the store on disk, for Hello and Report. It only reads and never fails: problems go into Detail.
func (i *Installer) Facts(site Site) *agentv1.StoreFacts {
	s := site.Store
	f := &agentv1.StoreFacts{Store: s.Name, KeystorePath: s.KeystorePath, TruststorePath: s.TruststorePath, Format: protoFormat(s.Format)}
	for _, p := range s.Ports {
		f.Ports = append(f.Ports, p.Proto())
	}
	folder := i.folder(site)
	t := &transaction{i: i, site: site, f: folder}
	disk, openErr := t.open()
	if inst := site.Instance; inst != nil {
		f.Required = &agentv1.Names{Dns: inst.VerifiedNames(s, disk.leafOrNil()), Ips: inst.RequiredNamesFor(s.Name).IPStrings()}
	}
	if disk.keystore.Exists {
		f.KeystoreSha256 = unhex(disk.keystore.Sum)
	}
	if disk.truststore.Exists {
		f.TruststoreSha256 = unhex(disk.truststore.Sum)
	}
	if disk.key != nil && disk.key.Leaf() != nil {
		l := disk.leaf()
		f.LeafSha256, f.NotAfter = l[:], timestamppb.New(servedchain.End(disk.key.Chain, disk.servedRoots(s)))
	}
	f.OtherCa = disk.otherCA(s)
	for n, a := range disk.anchors {
		if n == 256 { // the protocol's limit
			break
		}
		id := fingerprint(a)
		f.Anchors = append(f.Anchors, id[:])
		if root := peerca.RootOf(a); root != nil && s.PeerTrust() == nodeconfig.OnlyPeerCA && len(f.PeerRoots) < 64 {
			f.PeerRoots = append(f.PeerRoots, root)
		}
	}
	folder.keptFacts(t, disk, f)
	r, err := folder.record()
	j, jerr := folder.journal()
	f.State, f.Generation, f.Detail = stateOf(r, j, disk)
	switch {
	case err != nil || jerr != nil:
		f.State, f.Detail = agentv1.InstallState_INSTALL_STATE_FAILED, clip.Bytes(firstError(err, jerr).Error(), maxDetail)
	case j == nil && t.isReencoded(r, disk) && !r.Contested:
		f.State, f.Detail = r.State, DetailReencoded
	case openErr != nil && f.Detail == "":
		f.Detail = clip.Bytes(openErr.Error(), maxDetail)
	}
	return f
}

func unhex(s string) []byte {
	b, _ := hex.DecodeString(s)
	return b
}

func firstError(errs ...error) error {
	for _, e := range errs {
		if e != nil {
			return e
		}
	}
	return nil
}

// stateOf derives the store's state. The disk takes precedence, because the record only says what CSM last did.
func stateOf(r *record, j *journal, disk pair) (agentv1.InstallState, uint64, string) {
	switch {
	case j != nil:
		return agentv1.InstallState_INSTALL_STATE_MOVING, generationOf(r), ""
	case r != nil && r.Contested:
		return agentv1.InstallState_INSTALL_STATE_CONTESTED, r.Generation, r.Detail
	case r != nil && r.current().same(disk.snapshot(0)) && disk.keystore.Exists:
		return r.State, r.Generation, r.Detail
	case r != nil && len(r.History) > 0 && !r.Theirs:
		return agentv1.InstallState_INSTALL_STATE_FAILED, r.Generation, "store-changed: the files are not as CSM left them"
	case disk.keystore.Exists || disk.truststore.Exists:
		return agentv1.InstallState_INSTALL_STATE_FOREIGN, 0, ""
	}
	return agentv1.InstallState_INSTALL_STATE_ABSENT, 0, ""
}

func generationOf(r *record) uint64 {
	if r == nil {
		return 0
	}
	return r.Generation
}

// Last returns the outcome of the store's last move, or nil. It replaces a report that was lost when the process ended.
func (i *Installer) Last(site Site) (*Outcome, error) {
	r, err := i.folder(site).record()
	if err != nil || r == nil {
		return nil, err
	}
	return r.Last, nil
}

// Certificate returns the certificate and key in the store. The agent presents them when it probes neighbours.
func Certificate(s *cassandra.Store) (*tls.Certificate, error) {
	t := &transaction{site: Site{Store: s}}
	p, err := t.open()
	if err != nil {
		return nil, err
	}
	c := p.certificate()
	if c == nil {
		return nil, fault.New(fault.NotFound, "no-store", "there is no keystore at %s yet", s.KeystorePath).Do("wait for the first install")
	}
	return c, nil
}

// Trusted are the anchors in the store's truststore; none when it cannot be read.
func Trusted(s *cassandra.Store) []*x509.Certificate {
	t := &transaction{site: Site{Store: s}}
	p, _ := t.open()
	return p.anchors
}

func protoFormat(f keystore.Format) agentv1.StoreFormat {
	switch f {
	case keystore.PKCS12:
		return agentv1.StoreFormat_STORE_FORMAT_PKCS12
	case keystore.JKS:
		return agentv1.StoreFormat_STORE_FORMAT_JKS
	case keystore.PEM:
		return agentv1.StoreFormat_STORE_FORMAT_PEM
	}
	return agentv1.StoreFormat_STORE_FORMAT_UNSPECIFIED
}
