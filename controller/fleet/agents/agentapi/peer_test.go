package agentapi

import (
	"bytes"
	"cmp"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"errors"
	"io"
	"log/slog"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/storeupdate"
	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/trust"
	"github.com/cassandra-security-manager/csm/controller/pki/signer/signertest"
	"github.com/cassandra-security-manager/csm/controller/platform/state/statetest"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

func TestAHandlersFailureReachesTheAgentAndOnlyADefectIsLogged(t *testing.T) {
	for name, c := range map[string]struct {
		panicked any
		err      error
		want     codes.Code
		isLogged bool
	}{
		"a panic is no success":    {"defect", nil, codes.Internal, true},
		"a plain error":            {nil, errors.New("defect"), codes.Internal, true},
		"a status stays":           {nil, status.Error(codes.Canceled, "gone"), codes.Canceled, false},
		"a closed stream is clean": {nil, io.EOF, codes.OK, false},
	} {
		t.Run(name, func(t *testing.T) {
			var log bytes.Buffer
			s := New(Deps{Logger: slog.New(slog.NewTextHandler(&log, nil))})

			if got := status.Code(s.toFault(t.Context(), "Sync", c.panicked, c.err)); got != c.want {
				t.Errorf("got %s, want %s", got, c.want)
			}
			if got := log.Len() > 0; got != c.isLogged {
				t.Errorf("logged: got %t, want %t", got, c.isLogged)
			}
		})
	}
}

func TestAPeerAboveItsLimitIsRefused(t *testing.T) {
	var l limits
	now := time.Unix(0, 0)

	if err := l.allow("greedy", now, 1, 1); err != nil {
		t.Fatal(err)
	}
	if got := l.allow("greedy", now, 1, 1); !fault.HasReason(got, "too-many-calls") {
		t.Errorf("got %v, want too-many-calls", got)
	}
	if err := l.allow("another", now, 1, 1); err != nil {
		t.Errorf("another peer got %v, want no error", err)
	}
}

func TestAChainJoinsByTheLongestRegistrationOfOneCluster(t *testing.T) {
	now := time.Now()
	ca, stranger := signertest.NewRoot(t, "old", now), signertest.NewRoot(t, "other", now)
	leaf := ca.Sign(&x509.CertificateRequest{PublicKey: signertest.NewKey(t).Public()}, now, nil)
	anchor := func(name, cluster, state string, c *x509.Certificate, expires time.Time) trust.Anchor {
		return trust.Anchor{Name: name, Cluster: cluster, State: state, Certificate: c, Expires: expires}
	}
	active, ended := anchor("active", "prod", "active", ca.Certificate, now), anchor("ended", "prod", "expired", ca.Certificate, time.Time{})

	// want is the anchor, or the reason of the refusal.
	for name, c := range map[string]struct {
		anchors []trust.Anchor
		at      time.Time
		want    string
	}{
		"the later of two":      {[]trust.Anchor{ended, active}, now, "active"},
		"an ended registration": {[]trust.Anchor{ended}, now, "anchor-expired"},
		"an expired leaf":       {[]trust.Anchor{active}, leaf.NotAfter, "leaf-expired"},
		"another CA":            {[]trust.Anchor{anchor("a", "prod", "active", stranger.Certificate, now)}, now, "anchor-unknown"},
		"an unreadable CA":      {[]trust.Anchor{anchor("a", "prod", "active", nil, now), active}, now, "active"},
		"two tenants":           {[]trust.Anchor{anchor("a", "theirs", "active", ca.Certificate, now), active}, now, "cluster-ambiguous"},
	} {
		t.Run(name, func(t *testing.T) {
			a, err := chooseAnchor(c.anchors, "prod", []*x509.Certificate{leaf}, c.at)
			if got := cmp.Or(fault.From(err), &fault.Error{Reason: a.Name}).Reason; got != c.want {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}

func TestAnOrderWithoutNamesHoldsNoOtherExtension(t *testing.T) {
	subject := []byte("subject")
	csr := &x509.CertificateRequest{RawSubject: subject, Extensions: []pkix.Extension{{Id: asn1.ObjectIdentifier{2, 5, 29, 19}, Value: []byte{0x30, 0}}}}
	if asksExactly(csr, certificate.Names{}, subject) {
		t.Error("basic constraints pass for the names")
	}
}

func TestAMoveWithCSMsOwnLeafServesNoOrder(t *testing.T) {
	log := statetest.New(t)
	log.Lose(errors.New("a command was proposed"))

	if err := New(Deps{Log: log}).serveOrder(t.Context(), storeupdate.OpenClaim{}, nil); err != nil {
		t.Error(err)
	}
}
