package expiry

import (
	"bytes"
	"context"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"maps"
	"os"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/access/trustrule"
	"github.com/cassandra-security-manager/csm/controller/fleet/agents/pods"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// connectionKinds are the certificates that CSM was given for its own connections.
var connectionKinds = []Kind{
	{Name: "connection", Permission: "controller:list", Alert: health.Warning, read: (*Catalog).configuredFiles},
	{Name: "channel", Permission: "channel:list", Alert: health.Warning, read: (*Catalog).channels,
		command: "csm notify update {id} ...", action: health.OpenChannels},
	{Name: "trust-rule-ca", Permission: "trustRule:list", Alert: health.Warning, read: (*Catalog).trustRuleCAs},
	{Name: "pod-rule-ca", Permission: "podRule:list", Alert: health.Warning, read: (*Catalog).podRuleCAs,
		command: "csm cluster pod-rule set {id} ...", action: health.OpenCluster},
}

// maxOwnCertificates is the size above which a file counts as a public bundle, of which CSM needs only an unknown part.
const maxOwnCertificates = 10

// itemsOfPEM returns an item for each certificate that has no later one with its subject. A public bundle gives only its last.
func itemsOfPEM(text, name, where, remedy string) (out []ExpiringItem) {
	var all []*x509.Certificate
	for block, tail := pem.Decode([]byte(text)); block != nil; block, tail = pem.Decode(tail) {
		if c, err := x509.ParseCertificate(block.Bytes); err == nil { // TLS skips the other blocks too
			all = append(all, c)
		}
	}
	slices.SortStableFunc(all, func(a, b *x509.Certificate) int { return b.NotAfter.Compare(a.NotAfter) })
	if len(all) > maxOwnCertificates {
		all, where = all[:1], fmt.Sprintf("%s, the last of %d", where, len(all))
	}

	for i, c := range all {
		if !slices.ContainsFunc(all[:i], func(later *x509.Certificate) bool { return bytes.Equal(later.RawSubject, c.RawSubject) }) {
			out = append(out, ExpiringItem{Resource: name, Label: fmt.Sprintf("certificate %.120s in %s", c.Subject, where),
				start: c.NotBefore, ExpireTime: c.NotAfter, RenewedBy: ByPerson, Remedy: remedy})
		}
	}
	return out
}

// configuredFiles returns the files of this controller. The state does not hold those of the others.
func (c *Catalog) configuredFiles(context.Context, Kind) (out []ExpiringItem, _ error) {
	for _, key := range slices.Sorted(maps.Keys(c.Files)) {
		if c.Files[key] == "" {
			continue
		}
		name, where := resource.Controller(c.Env.Controller), key+" of "+c.Env.Controller
		remedy := "replace " + c.Files[key] + " on each controller, and restart one at a time"

		data, err := os.ReadFile(c.Files[key])
		if err != nil { // an error would hide all other items
			now := c.Env.Clock.Now()
			out = append(out, ExpiringItem{Resource: name, Label: "unreadable file in " + where + ", with an unknown expiry",
				start: now, ExpireTime: now, RenewedBy: ByPerson, Remedy: remedy})
		}
		out = append(out, itemsOfPEM(string(data), name, where, remedy)...)
	}
	return out, nil
}

func (c *Catalog) channels(ctx context.Context, _ Kind) ([]ExpiringItem, error) {
	each, err := state.Select(ctx, c.Env.Store, func(row state.Scanner) ([]ExpiringItem, error) {
		var name string
		var encoded []byte
		if err := row.Scan(&name, &encoded); err != nil {
			return nil, err
		}

		var spec clusterv1.ChannelSpec
		err := proto.Unmarshal(encoded, &spec)
		return itemsOfPEM(spec.ClientCertificate+"\n"+spec.CaCertificates, name, "channel "+resource.Last(name),
			"give the channel the new file with `csm notify update`"), err
	}, `SELECT name, spec FROM channels ORDER BY name`)
	return slices.Concat(each...), err
}

func (c *Catalog) trustRuleCAs(ctx context.Context, _ Kind) (out []ExpiringItem, _ error) {
	rules, err := trustrule.Kind.All(ctx, c.Env.Store)
	for _, r := range rules {
		out = append(out, itemsOfPEM(r.Spec.CA, r.Name, "trust rule "+resource.Last(r.Name),
			"give the rule the new CA with `csm access trust-rule update`")...)
	}
	return out, err
}

func (c *Catalog) podRuleCAs(ctx context.Context, _ Kind) (out []ExpiringItem, _ error) {
	rules, err := pods.Rules.All(ctx, c.Env.Store)
	for _, r := range rules {
		out = append(out, itemsOfPEM(r.CA, r.Name, "pod rule "+resource.Last(r.Name),
			"give the rule the new CA with `csm cluster pod-rule set`")...)
	}
	return out, err
}
