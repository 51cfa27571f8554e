package observe

import (
	"context"
	"crypto/tls"
	"maps"
	"os"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	proof "github.com/cassandra-security-manager/csm/agent/probe"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/cql"
	"github.com/cassandra-security-manager/csm/shared/cassandra/probe"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// readSettings takes the settings from a file that is older than the process, and corrects them by Cassandra's own table.
func (n Node) readSettings(ctx context.Context, s *saved) {
	started := n.Process.Started
	if t := n.Runtime.GetStartTime(); started.IsZero() && t != nil {
		started = t.AsTime()
	}
	if info, err := os.Stat(n.ConfigPath); err == nil && s.Settings == nil && changeTime(info).Before(started) {
		s.Settings = maps.Clone(n.Security)
	}
	if n.Login == nil || s.CQL.Time.IsZero() {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, 3*connectionTimeout)
	defer cancel()
	conn, err := cql.Open(ctx, n.anonymousOptions(s.CQL.Result))
	anonymous := err == nil && conn.Authenticator == ""
	answered := err == nil || fault.HasReason(err, "cql-no-login") || fault.HasReason(err, "cql-login-refused")
	if err != nil {
		conn, err = n.Login(ctx)
	}
	if err == nil {
		defer conn.Close()
		if table := readTable(ctx, conn); s.Settings == nil {
			s.Settings = table
		} else {
			maps.Copy(s.Settings, table)
		}
	}
	if answered {
		// 6.0 takes a certificate as the login without asking for one (CASSANDRA-18857).
		byCertificate := s.CQL.Result.ClientAuth == "required" && strings.HasPrefix(s.Settings["authenticator"], "MutualTls")
		s.Anonymous = proto.Bool(anonymous && !byCertificate)
	}
}

// anonymousOptions offers no more than the port demands for a connection.
func (n Node) anonymousOptions(port probe.Result) cql.Options {
	o := cql.Options{Address: addressOf(n.CQLPort())}
	if port.Encryption == probe.TLS {
		// The port is on this host and receives no secret.
		o.TLS = &tls.Config{InsecureSkipVerify: true, MinVersion: tls.VersionTLS12, CipherSuites: proof.CipherSuites()}
		if own := n.Certificate(agentv1.PortKind_PORT_KIND_CQL); own != nil && port.ClientAuth == "required" {
			o.TLS.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return own, nil }
		}
	}
	return o
}

func readTable(ctx context.Context, conn *cql.Conn) cassandra.Security {
	all, err := conn.Settings(ctx)
	if err != nil {
		return nil
	}
	return cassandra.SecurityFromTable(all)
}

// RestartPending returns a finding if cassandra.yaml differs from the running node, or else nil.
func (r Result) RestartPending(file *cassandra.Instance) *agentv1.Finding {
	names := r.settings.Differences(file.Security)
	if len(names) == 0 {
		return nil
	}
	return &agentv1.Finding{Code: "restart-pending", Severity: string(cassandra.Warning),
		Message: "restart pending: cassandra.yaml differs from the running node in " + strings.Join(names, ", "),
		Remedy:  "restart Cassandra on one node at a time, or undo the change"}
}
