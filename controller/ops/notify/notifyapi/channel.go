package notifyapi

import (
	"context"
	"time"

	"github.com/cassandra-security-manager/csm/controller/ops/notify"
	"github.com/cassandra-security-manager/csm/controller/ops/notify/sender"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
)

// Channel is a destination for events. It never shows its secrets.
type Channel struct {
	Name       string    `json:"name" example:"system/channels/siem"`
	ETag       string    `json:"etag"`
	Revision   uint64    `json:"revision"`
	CreateTime time.Time `json:"createTime"`
	UpdateTime time.Time `json:"updateTime"`

	Type              string        `json:"type" enum:"email,webhook,slack,pagerduty,syslog,cef,ocsf,teams,splunk,heartbeat"`
	URL               string        `json:"url,omitempty" example:"tls://siem.example.net:6514"`
	From              string        `json:"from,omitempty"`
	To                []string      `json:"to,omitempty"`
	Username          string        `json:"username,omitempty"`
	Helo              string        `json:"helo,omitempty"`
	OAuthURL          string        `json:"oauthUrl,omitempty"`
	OAuthClientID     string        `json:"oauthClientId,omitempty"`
	OAuthScope        string        `json:"oauthScope,omitempty"`
	HasToken          bool          `json:"hasToken,omitempty" doc:"requests carry an Authorization header"`
	CACertificates    string        `json:"caCertificates,omitempty"`
	ClientCertificate string        `json:"clientCertificate,omitempty"`
	Rules             []ChannelRule `json:"rules" doc:"the channel delivers an event that matches any rule"`

	State       string    `json:"state" enum:"ok,failing,degraded" doc:"degraded: it delivers, but has set aside messages or recipients"`
	Problem     string    `json:"problem,omitempty" doc:"why delivery fails, or what the destination refused"`
	FailTime    time.Time `json:"failTime,omitzero" doc:"since when delivery fails"`
	DeliverTime time.Time `json:"deliverTime,omitzero" doc:"when a message was last delivered"`
	NextEvent   uint64    `json:"nextEvent" doc:"position in the audit log at which delivery continues"`

	RefusedMessages   int      `json:"refusedMessages,omitempty" doc:"messages that are set aside, until a replay or a skip"`
	RefusedRecipients []string `json:"refusedRecipients,omitempty" doc:"recipients that did not get their last mail"`
}

// ChannelRule selects the events that match all of its fields. An empty list matches every event.
type ChannelRule struct {
	Severity  string   `json:"severity,omitempty" maxLength:"16" example:"high" doc:"at least info, low, medium, high or critical; the default depends on the type of the channel"`
	Tenants   []string `json:"tenants,omitempty" maxItems:"32" example:"acme"`
	Owners    []string `json:"owners,omitempty" maxItems:"32" example:"group:orders" doc:"owners of the application or certificate that the event is about"`
	Types     []string `json:"types,omitempty" maxItems:"32" example:"alert" doc:"types of events, their nouns, or types of alerts as alert:TYPE"`
	Resources []string `json:"resources,omitempty" maxItems:"32" example:"tenants/acme/clusters/prod-eu" doc:"full names; each includes what is below it"`
}

// ChannelChange holds the fields of a channel that a request can set. An update keeps the fields that it leaves out.
type ChannelChange struct {
	URL               *string        `json:"url,omitempty" maxLength:"2048" example:"tls://siem.example.net:6514" doc:"not for slack, teams and heartbeat; optional for pagerduty"`
	From              *string        `json:"from,omitempty" maxLength:"320" doc:"email: sender"`
	To                *[]string      `json:"to,omitempty" maxItems:"50" doc:"email: recipients"`
	Username          *string        `json:"username,omitempty" maxLength:"320" doc:"email: SMTP login"`
	Helo              *string        `json:"helo,omitempty" maxLength:"253" doc:"email: name in EHLO"`
	OAuthURL          *string        `json:"oauthUrl,omitempty" maxLength:"2048" doc:"email: token endpoint; the secret is then the client's"`
	OAuthClientID     *string        `json:"oauthClientId,omitempty" maxLength:"256" doc:"email: OAuth client"`
	OAuthScope        *string        `json:"oauthScope,omitempty" maxLength:"256" doc:"email: the default is that of Microsoft 365"`
	Token             *string        `json:"token,omitempty" writeOnly:"true" doc:"webhook, heartbeat: bearer token, at most 4 KiB"`
	CACertificates    *string        `json:"caCertificates,omitempty" maxLength:"32768" doc:"PEM; replaces the trusted roots of the controller's machine"`
	ClientCertificate *string        `json:"clientCertificate,omitempty" maxLength:"16384" doc:"PEM"`
	ClientKey         string         `json:"clientKey,omitempty" writeOnly:"true" doc:"PEM, at most 16 KiB"`
	Secret            string         `json:"secret,omitempty" writeOnly:"true" doc:"password, client secret, signing secret, secret URL, PagerDuty key or collector token; at most 4 KiB"`
	Rules             *[]ChannelRule `json:"rules,omitempty" maxItems:"32" doc:"replaces all rules"`
}

// NewChannel is the request that creates a channel.
type NewChannel struct {
	ID   string `json:"id" maxLength:"63" example:"siem"`
	Type string `json:"type" maxLength:"16" example:"syslog" doc:"email, webhook, slack, teams, pagerduty, heartbeat, syslog, cef, ocsf or splunk"`
	ChannelChange
}

func (c ChannelChange) applyTo(spec *clusterv1.ChannelSpec) sender.Secrets {
	replace(&spec.Url, c.URL)
	replace(&spec.From, c.From)
	replace(&spec.To, c.To)
	replace(&spec.Username, c.Username)
	replace(&spec.Helo, c.Helo)
	if replace(&spec.OauthUrl, c.OAuthURL); spec.OauthUrl == "" {
		spec.OauthClientId, spec.OauthScope = "", ""
	}
	replace(&spec.OauthClientId, c.OAuthClientID)
	replace(&spec.OauthScope, c.OAuthScope)
	replace(&spec.CaCertificates, c.CACertificates)
	replace(&spec.ClientCertificate, c.ClientCertificate)
	if c.Rules != nil {
		spec.Rules = nil
		for _, r := range *c.Rules {
			spec.Rules = append(spec.Rules, &clusterv1.ChannelRule{
				Severity: r.Severity, Tenants: r.Tenants, Owners: r.Owners, Types: r.Types, Resources: r.Resources,
			})
		}
	}
	secrets := sender.Secrets{Secret: c.Secret, ClientKey: c.ClientKey}
	if c.Token != nil {
		secrets.Token, spec.HasToken = *c.Token, *c.Token != ""
	}
	return secrets
}

func (s *api) viewChannel(ctx context.Context, c notify.Channel) (Channel, error) {
	out := channelOf(c)
	refused, err := s.notifier.Refusals(ctx, c)
	var problem string
	for _, r := range refused.Recipients {
		out.RefusedRecipients, problem = append(out.RefusedRecipients, r.Subject), r.Subject+" was refused by "+r.Problem
	}
	if out.RefusedMessages = refused.Messages; refused.Messages > 0 {
		problem = "event " + refused.Oldest.Subject + " was refused by " + refused.Oldest.Problem
	}
	if out.Problem == "" && problem != "" {
		out.State, out.Problem = "degraded", problem
	}
	return out, err
}

func channelOf(c notify.Channel) Channel {
	s := c.Spec
	out := Channel{Name: c.Name, ETag: rest.Etag(c.Revision), Revision: c.Revision, CreateTime: c.Created,
		UpdateTime: c.Updated,
		Type:       s.GetType(), URL: s.GetUrl(), From: s.GetFrom(), To: s.GetTo(), Username: s.GetUsername(),
		CACertificates: s.GetCaCertificates(), ClientCertificate: s.GetClientCertificate(),
		Helo: s.GetHelo(), OAuthURL: s.GetOauthUrl(), OAuthClientID: s.GetOauthClientId(), OAuthScope: s.GetOauthScope(),
		HasToken: s.GetHasToken(),
		State:    "ok", Problem: c.Problem, FailTime: c.FailingSince, DeliverTime: c.Delivered, NextEvent: c.NextEvent}
	if c.Problem != "" {
		out.State = "failing"
	}
	for _, r := range s.GetRules() {
		out.Rules = append(out.Rules, ChannelRule{
			Severity: r.Severity, Tenants: r.Tenants, Owners: r.Owners, Types: r.Types, Resources: r.Resources,
		})
	}
	return out
}
