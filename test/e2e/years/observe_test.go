//go:build linux && components

package years

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/pki/identity"
)

// step is how much time passes at once. Identities live 30 days and are due after 21 at most, so each step renews them.
const step = 22 * day

// fresh returns an error unless each certificate in use outlasts the next step, and both nodes are proved.
func (s *site) fresh() error {
	for _, a := range s.agents {
		if err := s.checkIdentity(filepath.Join(a.State, "cassandra", "identity.json")); err != nil {
			return err
		}
		if err := s.checkServed(a.Node.Address.String()+":9042", nil, 2*step); err != nil { // with less, it is due
			return err
		}
	}
	for _, c := range s.Controllers { // the key exchange selects the system identity or the certificate of api_tls
		if err := errors.Join(s.checkServed(c.Address(9640), identity.Hybrid, step), s.checkServed(c.Address(9640), nil, step)); err != nil {
			return err
		}
	}
	// A leader that has yet to apply a renewal when the clock jumps would see the previous certificate a step later, and alert.
	for _, c := range s.Controllers {
		if err := s.checkNodes(c.Address(9640)); err != nil {
			return err
		}
	}
	return nil
}

// backedUp returns an error unless a verified backup has all CA keys.
func (s *site) backedUp() error {
	var backups struct{ Items []api.Backup }
	if err := s.read("backup list", &backups); err != nil {
		return err
	}

	for _, b := range backups.Items {
		if b.State != "ready" || b.VerifyTime.IsZero() {
			continue
		}
		if !slices.Contains(b.Notes, "lacks newer CA keys") {
			return nil
		}
	}
	return fmt.Errorf("the backups are %+v", backups.Items)
}

func (s *site) checkNodes(controller string) error {
	var nodes struct{ Items []api.Node }
	if err := s.read("node list -c prod --server https://"+controller, &nodes); err != nil || len(nodes.Items) != len(s.agents) {
		return errors.Join(err, errors.New("nodes are missing"))
	}
	for _, n := range nodes.Items {
		if len(n.Stores) == 0 || n.Stores[0].State != "proven" || !n.Agent.Connected {
			return fmt.Errorf("%s: %s", n.Name, n.Why)
		}
		if err := s.checkLasts(n.Name, n.Stores[0].NotAfter, 2*step); err != nil { // a jump would interrupt its install
			return err
		}
	}
	return nil
}

func (s *site) checkLasts(what string, notAfter time.Time, atLeast time.Duration) error {
	if left := notAfter.Sub(s.now()); left < atLeast+time.Hour {
		return fmt.Errorf("the certificate of %s has %s left", what, left.Round(time.Hour))
	}
	return nil
}

func served(address string, curves []tls.CurveID) (*x509.Certificate, error) {
	c, err := tls.DialWithDialer(&net.Dialer{Timeout: 5 * time.Second}, "tcp", address,
		&tls.Config{InsecureSkipVerify: true, CurvePreferences: curves})
	if err != nil {
		return nil, err
	}
	defer c.Close()
	return c.ConnectionState().PeerCertificates[0], nil
}

func (s *site) checkServed(address string, curves []tls.CurveID, atLeast time.Duration) error {
	leaf, err := served(address, curves)
	if err != nil {
		return err
	}
	return s.checkLasts(address, leaf.NotAfter, atLeast)
}

func (s *site) checkIssuer(address, authority string) error {
	leaf, err := served(address, nil)
	if err == nil && !strings.Contains(leaf.Issuer.String(), authority) {
		err = fmt.Errorf("%s has a certificate of %s", address, leaf.Issuer)
	}
	return err
}

func (s *site) checkIdentity(path string) error {
	var id struct{ Chain string }
	data, err := os.ReadFile(path)
	if err := errors.Join(err, json.Unmarshal(data, &id)); err != nil {
		return err
	}
	chain, err := certificate.ReadCertificates([]byte(id.Chain))
	if err != nil {
		return err
	}
	return s.checkLasts(path, chain[0].NotAfter, step)
}

// inPhase returns a check of the only rotation. which is "--system" or "-c prod".
func (s *site) inPhase(which, want string) func() error {
	return func() error {
		var all struct{ Items []struct{ Phase string } }
		if err := s.read("rotation list "+which, &all); err != nil || len(all.Items) == 1 && all.Items[0].Phase == want {
			return err
		}
		return fmt.Errorf("the rotations are in the phases %v", all.Items)
	}
}

// quiet returns an error while an alert is open or `csm check` fails.
func (s *site) quiet() error {
	var alerts struct{ Items []struct{ Summary string } }
	if err := s.read("notify alerts", &alerts); err != nil {
		return err
	}
	if len(alerts.Items) > 0 {
		return fmt.Errorf("open alerts: %v", alerts.Items)
	}
	_, err := s.try("check")
	return err
}
