package otlp

import (
	"fmt"
	"net/url"
	"path/filepath"
	"strings"

	"github.com/cassandra-security-manager/csm/shared/config"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Config is the section tracing of controller.yaml.
type Config struct {
	// OTLP/gRPC receiver: `https://HOST:4317`, or `http://HOST:4317` without TLS. Default: tracing is off.
	Endpoint string `yaml:"endpoint"`
	// PEM file with the CA certificates that verify the receiver. Default: those of the operating system.
	CA string `yaml:"ca"`
	// Where the headers for the receiver are, such as an API key. The secret has one `Name: value` on each line.
	Headers config.Reference `yaml:"headers"`
	// Share of new traces that are recorded, 0 to 1. A request with a `traceparent` follows its caller's decision.
	SampleRatio float64 `yaml:"sample_ratio"`
}

// DefaultConfig has every default filled in.
func DefaultConfig() Config { return Config{SampleRatio: 1} }

// Check reports the problems of the section.
func (c Config) Check(p *config.Problems) {
	if c.Endpoint == "" {
		if c.CA != "" || c.Headers != "" {
			p.Add("tracing.endpoint", "is needed for the other keys of this group",
				"for example https://otel.example.net:4317")
		}
		return
	}
	switch u, err := url.Parse(c.Endpoint); {
	case err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Hostname() == "" || u.Port() == "" || u.User != nil ||
		strings.Trim(u.Path, "/") != "" || u.RawQuery != "":
		p.Add("tracing.endpoint", "is not the address of an OTLP/gRPC receiver",
			"write https://HOST:PORT or http://HOST:PORT without a path; the usual port is 4317")
	case u.Scheme == "http" && c.CA != "":
		p.Add("tracing.ca", "has no effect with http://", "use https:// in tracing.endpoint")
	}
	if c.CA != "" && !filepath.IsAbs(c.CA) {
		p.Add("tracing.ca", fmt.Sprintf("%.80q is not an absolute path", c.CA), "for example /etc/csm/otel-ca.pem")
	}
	if !(c.SampleRatio >= 0 && c.SampleRatio <= 1) {
		p.Add("tracing.sample_ratio", fmt.Sprintf("%g is not between 0 and 1", c.SampleRatio),
			"write 0.1 for one trace in ten")
	}
}

// headers reads the secret, and returns names and values in turn.
func (c Config) headers() (pairs []string, err error) {
	if c.Headers == "" {
		return nil, nil
	}
	secret, err := c.Headers.Resolve()
	if err != nil {
		return nil, err
	}
	for line := range strings.Lines(strings.TrimSpace(string(secret))) {
		name, value, ok := strings.Cut(line, ":")
		if !ok || name == "" || strings.ContainsAny(name, " =") {
			return nil, fault.New(fault.Invalid, "bad-headers", "a line of tracing.headers is not a header").
				Do("write each as Name: value")
		}
		pairs = append(pairs, name, strings.TrimSpace(value))
	}
	return pairs, nil
}
