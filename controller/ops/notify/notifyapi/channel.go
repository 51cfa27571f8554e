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

	Type              string        `json:"type" enum:"email,webhook,slack,pagerduty,syslog,cef,ocsf"`
	URL               string        `json:"url,omitempty" example:"tls://siem.example.net:6514"`
	From              string        `json:"from,omitempty"`
	To                []string      `json:"to,omitempty"`
	Username          string        `json:"username,omitempty"`
	CACertificates    string        `json:"caCertificates,omitempty"`
	ClientCertificate string        `json:"clientCertificate,omitempty"`
	Rules             []ChannelRule `json:"rules" doc:"the channel delivers an event that matches any rule"`

	State       string    `json:"state" enum:"ok,failing"`
	Problem     string    `json:"problem,omitempty" doc:"why delivery fails"`
	FailTime    time.Time `json:"failTime,omitzero" doc:"since when delivery fails"`
	DeliverTime time.Time `json:"deliverTime,omitzero" doc:"when a message was last delivered"`
	NextEvent   uint64    `json:"nextEvent" doc:"position in the audit log at which delivery continues"`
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
	URL               *string        `json:"url,omitempty" maxLength:"2048" example:"tls://siem.example.net:6514" doc:"not for slack; optional for pagerduty"`
	From              *string        `json:"from,omitempty" maxLength:"320" doc:"email: sender"`
	To                *[]string      `json:"to,omitempty" maxItems:"50" doc:"email: recipients"`
	Username          *string        `json:"username,omitempty" maxLength:"320" doc:"email: SMTP login"`
	CACertificates    *string        `json:"caCertificates,omitempty" maxLength:"32768" doc:"PEM; replaces the trusted roots of the controller's machine"`
	ClientCertificate *string        `json:"clientCertificate,omitempty" maxLength:"16384" doc:"PEM"`
	ClientKey         string         `json:"clientKey,omitempty" writeOnly:"true" doc:"PEM, at most 16 KiB"`
	Secret            string         `json:"secret,omitempty" writeOnly:"true" doc:"SMTP password, signing secret, Slack URL, PagerDuty key or OCSF token; at most 4 KiB"`
	Rules             *[]ChannelRule `json:"rules,omitempty" maxItems:"32" doc:"replaces all rules"`
}

// NewChannel is the request that creates a channel.
type NewChannel struct {
	ID   string `json:"id" maxLength:"63" example:"siem"`
	Type string `json:"type" maxLength:"16" example:"syslog" doc:"email, webhook, slack, pagerduty, syslog, cef or ocsf"`
	ChannelChange
}

func (c ChannelChange) applyTo(spec *clusterv1.ChannelSpec) sender.Secrets {
	replace(&spec.Url, c.URL)
	replace(&spec.From, c.From)
	replace(&spec.To, c.To)
	replace(&spec.Username, c.Username)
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
	return sender.Secrets{Secret: c.Secret, ClientKey: c.ClientKey}
}

func channelOf(_ context.Context, c notify.Channel) (Channel, error) {
	s := c.Spec
	out := Channel{Name: c.Name, ETag: rest.Etag(c.Revision), Revision: c.Revision, CreateTime: c.Created,
		UpdateTime: c.Updated,
		Type:       s.GetType(), URL: s.GetUrl(), From: s.GetFrom(), To: s.GetTo(), Username: s.GetUsername(),
		CACertificates: s.GetCaCertificates(), ClientCertificate: s.GetClientCertificate(),
		State: "ok", Problem: c.Problem, FailTime: c.FailingSince, DeliverTime: c.Delivered, NextEvent: c.NextEvent}
	if c.Problem != "" {
		out.State = "failing"
	}
	for _, r := range s.GetRules() {
		out.Rules = append(out.Rules, ChannelRule{
			Severity: r.Severity, Tenants: r.Tenants, Owners: r.Owners, Types: r.Types, Resources: r.Resources,
		})
	}
	return out, nil
}
