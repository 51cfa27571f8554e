//go:build linux && components

package residency

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"crypto/sha256"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"maps"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/test/e2e/secrets"
	"github.com/cassandra-security-manager/csm/test/harness/controllers"
	"github.com/cassandra-security-manager/csm/test/harness/tier"
)

// markers are the ends of the texts that a tenant gives CSM: host names, and the reasons of two requests.
var markers = []string{"payrollhost", "refusedhost", "expiredhost", "expiringhost", "acmehost", "batchhost", "issuereason", "refusereason"}

// TestABoundTenantLeavesNoNamesOrKeysInOtherRegions does the same for the bound tenant bank and the unbound tenant shop.
func TestABoundTenantLeavesNoNamesOrKeysInOtherRegions(t *testing.T) {
	tier.Full(t)
	s := start(t)
	s.csm("tenant create bank --regions " + s.home.Region)
	s.csm("tenant create shop")
	s.csm("notify settings --raise-after 2s")
	s.write("policy.yaml", "rules:\n  - name: names\n    deny: names.dns.exists(n, n.contains(\"refused\"))\n    message: this name is reserved\n")
	tenants := []string{"bank", "shop"}
	for _, tenant := range tenants {
		s.csm("ca create main --region " + s.home.Region + " -T " + tenant)
		s.csm("certificate policy set names -f policy.yaml -T " + tenant)
		s.useCertificates(tenant)
		s.useBatch(tenant)
		s.useACME(tenant)
	}
	s.listAcrossTenants()
	keys := s.keysAtHome()
	for _, tenant := range tenants {
		// The awaited one comes first: an open alert takes in further certificates only once an hour.
		expiring := s.importCertificate(keys, tenant, "expiringhost", time.Hour)
		s.importCertificate(keys, tenant, "expiredhost", -time.Hour)
		s.csm("compliance assess -T " + tenant)
		label := map[string]string{"bank": "certificate " + expiring[:16], "shop": "shopexpiringhost"}[tenant]
		s.csm("compliance finding list -o json -T "+tenant, label)
		s.eventually(s.outside, "notify alerts -o json -T "+tenant, label)
	}
	s.archive()
	for _, tenant := range tenants {
		s.csm("certificate search expiredhost -o json -T "+tenant, tenant+"expiredhost", `"archived": true`)
		s.csm("audit search --action certificate.issue -o json -T "+tenant, tenant+"issuereason", "CN="+tenant+"payrollhost")
	}
	s.verifyAuditLog(s.home, "")
	s.verifyAuditLog(s.outside, "--allow-withheld")
	var sums struct{ Consistent bool }
	must(t, s.API.Do(t.Context(), http.MethodPost, "/v1/system:verify", struct{}{}, &sums))
	if leader, err := s.Leader(t.Context()); err != nil || leader == s.home || !sums.Consistent {
		t.Fatalf("the leader is %v (%v), and the states are consistent: %v", leader, err, sums.Consistent)
	}
	s.loseHome()
	s.searchDisks(keys)
}

// useCertificates issues, is refused, renews and revokes, and reads all of it back.
func (s system) useCertificates(tenant string) {
	in, host := " -T "+tenant, tenant+"payrollhost"
	s.csm("certificate issue --ca main --server-key P-384 --dns " + host + " --out " + tenant + ".pem --reason " + tenant + "issuereason" + in)
	refused := tenant + "refusedhost"
	s.fails("certificate issue --ca main --server-key P-384 --dns "+refused+" --reason "+tenant+"refusereason:"+refused+in, "reserved")
	first := s.csm("certificate search PAYROLL -o name" + in)
	s.csm("certificate renew " + first + " --server-key P-384 --out " + tenant + "2.pem" + in)
	s.csm("certificate revoke " + first + " --why superseded --yes" + in)
	s.csm("certificate get "+first+in, host, "revoked")
	s.csm("certificate export "+first+in, "BEGIN CERTIFICATE")
	s.csm("certificate list --filter state=active"+in, host)
	s.csm("inventory list"+in, host)
	s.csm("audit custody "+first+" -o json"+in, tenant+"issuereason", `"reason": "superseded"`)
	s.eventually(s.outside, "audit search --result refused -o json"+in, tenant+"refusereason", "reserved")
}

func (s system) useBatch(tenant string) {
	key, err := ecdsa.GenerateKey(elliptic.P384(), rand.Reader)
	must(s.t, err)
	files := ""
	for _, host := range []string{"first." + tenant + "batchhost", "second." + tenant + "batchhost"} {
		csr, err := x509.CreateCertificateRequest(rand.Reader, &x509.CertificateRequest{DNSNames: []string{host}}, key)
		must(s.t, err)
		s.write(host+".csr", string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE REQUEST", Bytes: csr})))
		files += " " + host + ".csr"
	}
	s.csm("certificate issue-batch --ca main --out-dir batch -T " + tenant + files)
	s.csm("certificate search batchhost -T "+tenant, "first."+tenant+"batchhost", "second."+tenant+"batchhost")
}

func (s system) listAcrossTenants() {
	for _, line := range []string{"certificate list -T -", "certificate search payroll -T -", "inventory list -T -", "audit search"} {
		if out := s.csm(line+" -o json", "shoppayrollhost", "tenant bank is readable only in its regions"); strings.Contains(out, "bankpayroll") {
			s.t.Errorf("csm %s shows bank's names outside its region", line)
		}
		s.eventually(s.home, line+" -o json", "shoppayrollhost", "bankpayrollhost")
	}
}

func (s system) open(c *controllers.Controller) (secrets.Opened, error) {
	return secrets.Open(s.t.Context(), c.Data(), c.Name, keyring.SealConfig{Type: "file", Path: filepath.Join(c.Data()+"-seal", "host.key")})
}

// keysAtHome returns all private keys, and those data keys that the controllers outside cannot unwrap.
func (s system) keysAtHome() secrets.Opened {
	keys, err := s.open(s.home)
	must(s.t, err)
	for _, c := range []*controllers.Controller{s.leader, s.outside} {
		others, err := s.open(c)
		if err == nil || len(others.DEKs) == 0 {
			s.t.Fatalf("%s opens %d data keys, and then the private keys: %v", c.Name, len(others.DEKs), err)
		}
		maps.DeleteFunc(keys.DEKs, func(id string, _ []byte) bool { return others.DEKs[id] != nil })
	}
	if len(keys.DEKs) == 0 {
		s.t.Fatal("every data key opens outside")
	}
	return keys
}

// importCertificate records a weak certificate that was signed a month ago, as after `csm certificate issue-offline`. No controller
// would sign one that is about to expire. It returns the fingerprint.
func (s system) importCertificate(keys secrets.Opened, tenant, marker string, left time.Duration) string {
	name, issuer, key := s.issuerOf(keys, tenant)
	host, now := tenant+marker, time.Now().Truncate(time.Second)
	serial, err := certificate.Serial(rand.Reader)
	must(s.t, err)
	own, err := rsa.GenerateKey(rand.Reader, 1024)
	must(s.t, err)
	template := &x509.Certificate{SerialNumber: serial, Subject: pkix.Name{CommonName: host}, DNSNames: []string{host},
		NotBefore: now.AddDate(0, -1, 0), NotAfter: now.Add(left)}
	der, err := x509.CreateCertificate(rand.Reader, template, issuer, own.Public(), key)
	must(s.t, err)
	spki, err := x509.MarshalPKIXPublicKey(own.Public())
	must(s.t, err)
	parent, keySum := sha256.Sum256(issuer.Raw), sha256.Sum256(spki)
	record, err := proto.Marshal(&clusterv1.RecordCertificate{Tenant: tenant, Der: der, Serial: serial.Bytes(), Subject: "CN=" + host,
		Names: []*clusterv1.CertificateName{{Kind: "dns", Value: host}}, Issuer: name, IssuerSha256: parent[:], KeySha256: keySum[:],
		Template: "application", NotBeforeMs: template.NotBefore.UnixMilli(), NotAfterMs: template.NotAfter.UnixMilli()})
	must(s.t, err)
	var imported struct{ UID string }
	must(s.t, s.API.On(s.t.Context(), s.outside.Address(9640), http.MethodPost, "/v1/tenants/"+tenant+"/certificates:import",
		map[string][]byte{"record": record}, &imported))
	return imported.UID
}

func (s system) issuerOf(keys secrets.Opened, tenant string) (string, *x509.Certificate, *ecdsa.PrivateKey) {
	var ca struct{ Issuers []struct{ Name, PEM string } }
	must(s.t, s.API.Do(s.t.Context(), http.MethodGet, "/v1/tenants/"+tenant+"/authorities/main", nil, &ca))
	issuing := ca.Issuers[len(ca.Issuers)-1]
	chain, err := certificate.DecodePEM([]byte(issuing.PEM))
	must(s.t, err)
	for _, scalar := range keys.Keys {
		if key, err := ecdsa.ParseRawPrivateKey(elliptic.P384(), scalar); err == nil && key.PublicKey.Equal(chain[0].PublicKey) {
			return issuing.Name, chain[0], key
		}
	}
	s.t.Fatalf("%s has no key for %s", s.home.Name, issuing.Name)
	return "", nil, nil
}

// archive fills a block of the audit log, and has a controller outside move it and the expired certificates.
func (s system) archive() {
	for i := range 256 {
		body := map[string]string{"id": fmt.Sprint("c", i), "authority": "tenants/default/authorities/root"}
		must(s.t, s.API.Do(s.t.Context(), http.MethodPost, "/v1/tenants/default/clusters", body, nil))
	}
	must(s.t, controllers.Eventually(s.t.Context(), time.Minute, s.blockIsSigned))
	var job struct {
		Controller string
		Result     struct{ Certificates, AuditEvents int }
	}
	// Any controller may claim the job, so the one at home pauses until another has.
	must(s.t, s.home.Signal(syscall.SIGSTOP))
	name := s.csm("audit retention run --older-than 1ms -o name")
	s.eventually(s.outside, "job get "+name+" -o json", `"controller": "csm`)
	must(s.t, s.home.Signal(syscall.SIGCONT))
	must(s.t, json.Unmarshal([]byte(s.csm("job watch "+name+" -o json")), &job))
	if job.Controller == s.home.Name || job.Result.Certificates != 2 || job.Result.AuditEvents < 256 {
		s.t.Fatalf("%+v", job)
	}
}

func (s system) blockIsSigned() error {
	var log struct{ Checkpoint struct{ Size int } }
	err := s.API.On(s.t.Context(), s.outside.Address(9640), http.MethodGet, "/v1/system/auditCheckpoints:latest", nil, &log)
	if err == nil && log.Checkpoint.Size < 256 {
		err = fmt.Errorf("the checkpoint has %d events", log.Checkpoint.Size)
	}
	return err
}

func (s system) verifyAuditLog(on *controllers.Controller, flags string) {
	export := s.eventually(on, "audit export", "archive-segment.add")
	if strings.Contains(export, "bankissuereason") || !strings.Contains(export, "shopissuereason") {
		s.t.Errorf("the export of %s must show shop's reason, and not bank's", on.Name)
	}
	s.write("audit.jsonl", export)
	s.csm("audit verify audit.jsonl " + flags)
	s.eventually(on, "audit prove 0")
}

// loseHome checks what is left without the tenant's region.
func (s system) loseHome() {
	active := strings.Fields(s.csm("certificate search payroll -o name -T bank"))[0]
	s.home.Kill()
	s.fails("certificate issue --ca main --server-key P-384 --dns bankpayrollhost --reason bankissuereason -T bank", "bound to")
	s.fails("certificate search bankpayrollhost -T bank", "bound to")
	s.csm("certificate revoke " + active + " --why keyCompromise --yes -T bank")
	s.csm("certificate search payroll -T shop", "shoppayrollhost")
}

// searchDisks stops the controllers, and searches their data folders and logs.
func (s system) searchDisks(keys secrets.Opened) {
	wanted := map[string][][]byte{"bank's data key": slices.Collect(maps.Values(keys.DEKs))}
	for name, key := range keys.Keys {
		if strings.HasPrefix(name, "tenants/bank/") {
			wanted["bank's CA key"] = append(wanted["bank's CA key"], key)
		}
	}
	key, err := secrets.KeyOfPEM(filepath.Join(s.Dir, "bank.pem"))
	must(s.t, err)
	wanted["bank's application key"] = [][]byte{key}
	for _, marker := range markers {
		wanted["bank"+marker], wanted["shop"+marker] = [][]byte{[]byte("bank" + marker)}, [][]byte{[]byte("shop" + marker)}
	}
	finder := secrets.NewFinder(wanted)
	s.Stop()
	for _, c := range []*controllers.Controller{s.leader, s.outside} {
		files, err := finder.Files(filepath.Dir(c.Data()))
		must(s.t, err)
		found := slices.Concat(slices.Collect(maps.Values(files))...)
		for file, names := range files {
			if leaked := slices.DeleteFunc(names, func(name string) bool { return !strings.HasPrefix(name, "bank") }); len(leaked) > 0 {
				s.t.Errorf("%s: %s holds %v", c.Name, file, leaked)
			}
		}
		for _, marker := range markers {
			if !slices.Contains(found, "shop"+marker) {
				s.t.Errorf("the search does not find shop%s on %s, so it proves nothing", marker, c.Name)
			}
		}
	}
	files, err := finder.Files(s.Dir)
	if must(s.t, err); !slices.Contains(files["bank.pem"], "bank's application key") || len(wanted["bank's CA key"]) < 2 {
		s.t.Errorf("the search for keys proves nothing: bank.pem holds %v", files["bank.pem"])
	}
}
