package install_test

import (
	"context"
	"crypto/x509"
	"net"
	"net/netip"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/agent/install"
	"github.com/cassandra-security-manager/csm/agent/probe"
	"github.com/cassandra-security-manager/csm/agent/reload"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/keystore"
)

type failingReload struct{ stderr string }

func (f failingReload) Reload(context.Context) (reload.Output, error) {
	return reload.Output{ExitCode: 1, Stderr: f.stderr}, nil
}

func TestTheErrorOfAFailedReloadIsReportedWithoutTheOptionsOfItsJVM(t *testing.T) {
	w := running(t, keystore.PEM)
	nodetool := failingReload{"Picked up JAVA_TOOL_OPTIONS: -Djavax.net.ssl.keyStorePassword=secret\n" +
		"nodetool: Failed to connect to '127.0.0.1:7199' - SSLHandshakeException\n"}
	i := w.installer(func(o *install.Options) { o.Reloader = nodetool })
	o, _ := i.Run(t.Context(), w.plan(2))
	if o.Result != rolledBack {
		t.Fatalf("%+v", o)
	}
	for _, detail := range []string{o.Detail, i.Facts(w.site()).Detail} {
		if !strings.Contains(detail, "exit code 1: nodetool: Failed to connect") || strings.Contains(detail, "secret") {
			t.Errorf("detail: %s", detail)
		}
	}
}

func TestACertificateWithoutAVerifiedSourceAddressIsRefused(t *testing.T) {
	w := running(t, keystore.PEM)
	source, behindNAT := netip.MustParseAddr("192.0.2.7"), netip.MustParseAddr("192.0.2.8")
	renew := func(generation uint64, more ...net.IP) error {
		p := w.plan(generation)
		leaf := w.ca.Leaf(func(c *x509.Certificate) { c.IPAddresses = append(c.IPAddresses, more...) })
		p.Key, p.Chain = leaf.Key, leaf.Chain
		p.Instance.Internode.EndpointVerification, p.Instance.LinkSources = true, []netip.Addr{source, behindNAT}
		_, err := w.installer().Run(t.Context(), p)
		return err
	}
	if err := renew(2, source.AsSlice()); err != nil {
		t.Fatal(err)
	}
	if err := renew(3); !fault.HasReason(err, "wrong-names") || !strings.Contains(err.Error(), source.String()) {
		t.Errorf("a renewal that drops the address: %v", err)
	}
	if err := renew(3, source.AsSlice()); err != nil {
		t.Errorf("a renewal that keeps it: %v", err)
	}
}

func TestARunningNodeWithANewAddressGetsItsCertificate(t *testing.T) {
	w := running(t, keystore.PEM)
	listening, moved := *w.node.Instance(), netip.MustParseAddr("127.0.0.2")
	w.opts = append(w.opts, func(o *install.Options) {
		o.Detect = func(ctx context.Context, _ *cassandra.Instance) cassandra.Presence {
			return listening.Detect(ctx)
		}
		o.Probe = func(ctx context.Context, q probe.Request) probe.Result {
			r := probe.Probe(ctx, q)
			leaf, err := x509.ParseCertificate(q.Certificate.Certificate[0])
			if q.Kind == internode && (err != nil || leaf.VerifyHostname(q.Local.String()) != nil) {
				r.Verdict, r.Accepted = agentv1.Verdict_VERDICT_REFUSED, false
			}
			return r
		}
	})
	renew := func(verifiesEndpoints bool) error {
		p := w.plan(2)
		leaf := w.ca.Leaf(func(c *x509.Certificate) { c.IPAddresses = append(c.IPAddresses, moved.AsSlice()) })
		p.Key, p.Chain = leaf.Key, leaf.Chain
		p.Instance.Internode.EndpointVerification, p.Instance.Listen = verifiesEndpoints, moved
		_, err := w.installer().Run(t.Context(), p)
		return err
	}

	if err := renew(false); !fault.HasReason(err, "baseline-failed") {
		t.Errorf("a refusal that the address does not explain: got %v, want baseline-failed", err)
	}
	if err := renew(true); err != nil {
		t.Errorf("with endpoint verification: got %v, want no error", err)
	}
}
