package sender

import (
	"cmp"
	"net"
	"net/mail"
	"net/netip"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Type is the protocol and format of a destination.
type Type string

// The types of destinations.
const (
	Email     Type = "email"
	Webhook   Type = "webhook"
	Slack     Type = "slack"
	PagerDuty Type = "pagerduty"
	Syslog    Type = "syslog"
	CEF       Type = "cef"
	OCSF      Type = "ocsf"
	Teams     Type = "teams"
	Splunk    Type = "splunk"
	Heartbeat Type = "heartbeat"
)

// IsSIEM reports whether the type feeds a log collector, as opposed to alerting a person.
func (t Type) IsSIEM() bool { return t == Syslog || t == CEF || t == OCSF || t == Splunk }

// HasSecretURL reports whether the secret of the type is its URL.
func (t Type) HasSecretURL() bool { return t == Slack || t == Teams || t == Heartbeat }

// BatchSize returns how many messages one Send takes.
func (t Type) BatchSize() int { return types[t].batch }

// typeInfo holds what differs between types apart from the wire format.
type typeInfo struct {
	batch int
	// ports maps each URL scheme to its default port.
	ports   map[string]string
	example string
	// secret names the secret, if the type needs one.
	secret string
}

var (
	httpPorts   = map[string]string{"https": "443", "http": "80"}
	syslogPorts = map[string]string{"tls": "6514"}
	mailPorts   = map[string]string{"smtp": "587", "smtps": "465", plainSMTP: "25"}
)

var types = map[Type]typeInfo{
	Email:     {batch: 50, ports: mailPorts, example: "smtp://mail.example.net:587"},
	Webhook:   {batch: 1, ports: httpPorts, example: "https://hooks.example.net/csm"},
	Slack:     {batch: 10, ports: httpPorts, example: "https://hooks.slack.com/services/…", secret: "its webhook URL"},
	PagerDuty: {batch: 1, ports: httpPorts, example: pagerDutyURL, secret: "an integration key"},
	Syslog:    {batch: 1000, ports: syslogPorts, example: "tls://siem.example.net:6514"},
	CEF:       {batch: 1000, ports: syslogPorts, example: "tls://siem.example.net:6514"},
	OCSF:      {batch: 200, ports: httpPorts, example: "https://siem.example.net/ocsf"},
	Teams:     {batch: 10, ports: httpPorts, example: "https://HOST/…/triggers/manual/paths/invoke?…", secret: "its workflow's URL"},
	Splunk:    {batch: 200, ports: httpPorts, example: "https://splunk.example.net:8088", secret: "an HEC token"},
	Heartbeat: {batch: 1, ports: httpPorts, example: "https://monitor.example.net/ping/…", secret: "its ping URL"},
}

const (
	pagerDutyURL = "https://events.pagerduty.com/v2/enqueue"
	// plainSMTP is the scheme for a mail relay without TLS.
	plainSMTP = "smtp+plain"
	// minSigningSecret is the shortest key for signing webhooks, in bytes.
	minSigningSecret = 16
)

// Destination says where and how to deliver. It holds no secret.
type Destination struct {
	Type Type
	// URL is empty for a type whose URL is the secret. For PagerDuty it is optional.
	URL string
	// From, To, Username, Helo and OAuth are for Email.
	From     string
	To       []string
	Username string
	Helo     string
	OAuth    OAuth
	// CACertificates (PEM) replace the trusted roots of the machine.
	CACertificates string
	// ClientCertificate (PEM) is presented with Secrets.ClientKey.
	ClientCertificate string
}

// Secrets are the credentials for a destination.
type Secrets struct {
	// Secret is the SMTP password or OAuth client secret, the webhook's signing secret, a secret URL, PagerDuty's
	// integration key or a collector's token.
	Secret string `json:"secret,omitempty"`
	// Token goes into the Authorization header of a webhook or a heartbeat.
	Token string `json:"token,omitempty"`
	// ClientKey is the private key (PEM) of the client certificate.
	ClientKey string `json:"clientKey,omitempty"`
}

func invalid(format string, args ...any) *fault.Error {
	return fault.New(fault.Invalid, "bad-channel", format, args...)
}

// check validates the destination and returns the URL to connect to.
func (d Destination) check(s Secrets) (*url.URL, error) {
	info, ok := types[d.Type]
	switch {
	case !ok:
		return nil, invalid("unknown channel type %.40q", d.Type).
			Do("use email, webhook, slack, teams, pagerduty, heartbeat, syslog, cef, ocsf or splunk")
	case d.Type.HasSecretURL() && d.URL != "":
		return nil, invalid("the URL of a %s channel is a secret", d.Type).Do("give it with --secret-file, and leave out --url").In("url")
	case s.Token != "" && d.Type != Webhook && d.Type != Heartbeat:
		return nil, invalid("--bearer-file is only for channels of type webhook and heartbeat").Do("use --secret-file").In("token")
	case d.Type == Webhook && s.Secret+s.Token == "":
		return nil, invalid("a channel of type webhook needs a signing secret or a token").Do("give --secret-file or --bearer-file").In("secret")
	case info.secret != "" && s.Secret == "":
		return nil, invalid("a channel of type %s needs %s", d.Type, info.secret).Do("give it with --secret-file").In("secret")
	case max(len(s.Secret), len(s.Token)) > 4<<10 || len(s.ClientKey) > 16<<10: // not in the API's schema, whose errors quote the value
		return nil, invalid("the secret is longer than 4 KiB, or the client key is longer than 16 KiB").Do("check the files")
	case strings.ContainsFunc(s.Secret+s.Token, unicode.IsControl):
		return nil, invalid("the secret has several lines or a control character").Do("give one line of text")
	case (d.Type == Syslog || d.Type == CEF) && s.Secret != "":
		return nil, invalid("a channel of type %s has no secret", d.Type).Do("authenticate with a client certificate")
	case d.Type != Email && (d.From != "" || len(d.To) > 0 || d.Username != "" || d.Helo != "" || d.OAuth != OAuth{}):
		return nil, invalid("from, to, username, helo and OAuth are only for channels of type email").Do("leave them out")
	case d.Type == Webhook && s.Secret != "" && len(signingKey(s.Secret)) < minSigningSecret:
		return nil, invalid("the signing secret is shorter than %d bytes, or is not base64 after whsec_", minSigningSecret).
			Do("create one: echo whsec_$(openssl rand -base64 32)").In("secret")
	}
	u, err := d.parseURL(s)
	if err == nil && d.Type == Email {
		err = d.checkMail(u, s)
	}
	return u, err
}

// parseURL never quotes the URL in an error, because it may be a secret.
func (d Destination) parseURL(s Secrets) (*url.URL, error) {
	raw, info := d.URL, types[d.Type]
	switch {
	case d.Type.HasSecretURL():
		raw = s.Secret
	case d.Type == PagerDuty:
		raw = cmp.Or(raw, pagerDutyURL)
	}
	u, err := url.Parse(raw)
	if err != nil || u.Hostname() == "" || info.ports[u.Scheme] == "" {
		return nil, invalid("a channel of type %s needs a URL like %s", d.Type, info.example).Do("correct the URL").In("url")
	}
	isHTTP := strings.HasPrefix(u.Scheme, "http")
	port, err := strconv.ParseUint(cmp.Or(u.Port(), info.ports[u.Scheme]), 10, 16)
	switch {
	case err != nil || port == 0:
		return nil, invalid("the port of the URL must be between 1 and 65535").Do("correct the URL").In("url")
	case u.User != nil:
		return nil, invalid("the URL contains a user name or password").Do("give credentials with --secret-file").In("url")
	case u.Fragment != "", !isHTTP && (strings.Trim(u.Path, "/") != "" || u.RawQuery != ""):
		return nil, invalid("the URL has a path, query or fragment that cannot be sent").Do("write it like %s",
			info.example)
	case u.Scheme == "http" && d.Type != Webhook && !isLoopback(u.Hostname()):
		return nil, invalid("a channel of type %s cannot use http, which is not encrypted", d.Type).Do("use https")
	case u.Scheme == "http" && s.Token != "" && !isLoopback(u.Hostname()):
		return nil, invalid("http would send the token without encryption").Do("use https")
	case d.Type == Splunk && strings.Contains(u.Path, "/collector/raw"):
		return nil, invalid("Splunk's raw endpoint does not read the time of events").Do("leave the path out of the URL")
	case (u.Scheme == "http" || u.Scheme == plainSMTP) && d.CACertificates+d.ClientCertificate != "":
		return nil, invalid("%s does not use TLS, so the certificates would have no effect", u.Scheme).
			Do("use a URL like %s, or leave them out", info.example)
	}
	if d.Type == Splunk && strings.Trim(u.Path, "/") == "" {
		u.Path = splunkPath
	}
	return u, nil
}

func isLoopback(host string) bool {
	addr, err := netip.ParseAddr(host)
	return host == "localhost" || err == nil && addr.IsLoopback()
}

var heloPattern = regexp.MustCompile(`^([A-Za-z0-9][A-Za-z0-9.-]*)?$`)

func (d Destination) checkMail(u *url.URL, s Secrets) error {
	switch {
	case d.From == "" || len(d.To) == 0:
		return invalid("a channel of type email needs a sender and a recipient").Do("add --from and --to").In("to")
	case d.OAuth != OAuth{} && (d.OAuth.URL == "" || d.OAuth.ClientID == "" || d.Username == "" || s.Secret == ""):
		return invalid("OAuth needs a token URL, a client ID, the client's secret and the mailbox").
			Do("give --oauth-url, --oauth-client-id, --secret-file and --user").In("oauthUrl")
	case !heloPattern.MatchString(d.Helo):
		return invalid("%.80q is not a host name", d.Helo).Do("write --helo csm.example.net").In("helo")
	case (d.Username == "") != (s.Secret == ""):
		return invalid("an SMTP login needs both a user name and a password").Do("give --user and --secret-file").In("username")
	case d.Username != "" && u.Scheme == plainSMTP:
		return invalid("%s would send the password without encryption", plainSMTP).Do("use smtp:// or smtps://")
	case strings.ContainsFunc(d.Username, unicode.IsControl):
		return invalid("the user name contains a control character").Do("correct --user").In("username")
	}
	for _, address := range slices.Concat([]string{d.From}, d.To) {
		if _, err := mail.ParseAddress(address); err != nil || strings.ContainsFunc(address, unicode.IsControl) {
			return invalid("%.80q is not one mail address", address).Do("write ops@example.net, or Ops <ops@example.net>")
		}
	}
	return nil
}

// Address returns the host and port that the sender connects to.
func (s *Sender) Address() string {
	return net.JoinHostPort(s.url.Hostname(), cmp.Or(s.url.Port(), types[s.dest.Type].ports[s.url.Scheme]))
}
