package notify

import (
	"cmp"

	"github.com/cassandra-security-manager/csm/controller/ops/notify/sender"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// mergeSecrets returns the secrets of a changed channel. A new address needs them again. Otherwise an update could send
// a secret to a server of someone who may not read it. The client key stays, because TLS does not reveal it.
func mergeSecrets(old, spec *clusterv1.ChannelSpec, kept, given sender.Secrets) (sender.Secrets, error) {
	moved := spec.Url != old.Url || spec.OauthUrl != old.OauthUrl || spec.OauthScope != old.OauthScope ||
		sender.Type(spec.Type).HasSecretURL() && given.Secret != ""
	if spec.Username == "" && old.Username != "" {
		kept.Secret = ""
	}
	if !spec.HasToken {
		kept.Token = ""
	}
	if spec.ClientCertificate == "" {
		kept.ClientKey = ""
	}
	needed := fault.New(fault.Invalid, "secret-needed", "a new URL does not get the stored secret")
	switch {
	case moved && kept.Secret != "" && given.Secret == "":
		return given, needed.Do("give the secret again with --secret-file").In("secret")
	case moved && kept.Token != "" && given.Token == "":
		return given, needed.Do("give the token again with --bearer-file").In("token")
	}
	return sender.Secrets{Secret: cmp.Or(given.Secret, kept.Secret), Token: cmp.Or(given.Token, kept.Token),
		ClientKey: cmp.Or(given.ClientKey, kept.ClientKey)}, nil
}

// checkHeartbeat refuses what a heartbeat cannot do.
func checkHeartbeat(c Channel) error {
	s, isHeartbeat := c.Spec, c.kind() == sender.Heartbeat
	r := s.Rules[0]
	switch {
	case isHeartbeat && c.tenant() != "":
		return fault.New(fault.Invalid, "bad-channel", "a heartbeat is about the whole system").
			Do("create the channel as system/%s", resource.Last(c.Name))
	case isHeartbeat && len(s.Rules)+len(r.Tenants)+len(r.Owners)+len(r.Types)+len(r.Resources) > 1:
		return badRule("a heartbeat channel delivers no events, so it takes no rules").Do("leave the rule out")
	}
	return nil
}
