package sealing

import (
	"context"
	"encoding/base64"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Apply only stores the names of an ACME order and the reason why a challenge failed, so each is replaced by a sealed
// text. No DNS name, address or such reason begins with textPrefix.
const (
	textPrefix = "sealed:"
	textAAD    = "csm text v1"
)

var decideKind = state.Kind(&clusterv1.DecideAcmeAuthorization{})

func (l *Log) sealText(ctx context.Context, tenant, text string) (string, error) {
	if text == "" {
		return "", nil
	}
	sealed, err := l.Keyring.SealFor(ctx, resource.Tenant(tenant), textAAD, keyring.NewSecret([]byte(text)))
	return textPrefix + base64.StdEncoding.EncodeToString(sealed), err
}

// OpenText returns the plaintext of a name or a failure in an ACME order. A text that is not sealed comes back as it is.
func (r Reader) OpenText(ctx context.Context, text string) (string, error) {
	encoded, isSealed := strings.CutPrefix(text, textPrefix)
	sealed, err := base64.StdEncoding.DecodeString(encoded)
	if !isSealed || err != nil {
		return text, nil
	}
	plain, err := r.Keyring.Open(ctx, textAAD, sealed)
	return string(plain.Reveal()), err
}

func (l *Log) sealOrder(ctx context.Context, tenant string, c *clusterv1.CreateAcmeOrder) (_ proto.Message, err error) {
	c = proto.CloneOf(c)
	for i := 0; i < len(c.Names) && err == nil; i++ {
		c.Names[i], err = l.sealText(ctx, tenant, c.Names[i])
	}
	return c, err
}

func (l *Log) sealDecision(ctx context.Context, tenant string, c *clusterv1.DecideAcmeAuthorization) (_ proto.Message, err error) {
	c = proto.CloneOf(c)
	c.Detail, err = l.sealText(ctx, tenant, c.Detail)
	return c, err
}

// openDecision opens the texts that Apply has copied from an order into the event of a challenge.
func (r Reader) openDecision(ctx context.Context, e events.Event) (events.Event, error) {
	if e.Command != decideKind {
		return e, nil
	}
	name, err := r.OpenText(ctx, e.Details["name"])
	if err != nil {
		return e, err
	}
	message, err := r.OpenText(ctx, e.Message)
	if err != nil {
		return e, err
	}
	e.Message = message
	return e.With("name", name), nil
}
