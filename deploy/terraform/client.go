package main

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"iter"
	"net"
	"net/http"
	"os"
	"strings"
	"time"

	"github.com/hashicorp/terraform-plugin-framework/diag"

	csm "github.com/cassandra-security-manager/csm/deploy/sdk/go"
	"github.com/cassandra-security-manager/csm/deploy/sdk/go/api"
	"github.com/cassandra-security-manager/csm/deploy/sdk/go/option"
)

// settings is the provider block.
type settings struct {
	Servers  []string `tfsdk:"servers"`
	CAPin    *string  `tfsdk:"ca_pin"`
	CAFile   *string  `tfsdk:"ca_file"`
	APIKey   *string  `tfsdk:"api_key"`
	CertFile *string  `tfsdk:"cert_file"`
	KeyFile  *string  `tfsdk:"key_file"`
}

// keyTimeout limits a request that creates keys, which may take minutes in an HSM.
const keyTimeout = 30 * time.Minute

// connect returns the API as the resources use it: each read sees all earlier writes, and each write names Terraform in
// the audit log.
func connect(s settings) (api.Methods, error) {
	config := csm.Config{Servers: s.servers(), OnWarning: func(ctx context.Context, text string) { warn(ctx, text) }}
	if err := errors.Join(s.setTrust(&config), s.setLogin(&config)); err != nil {
		return nil, err
	}
	quick, err := csm.New(config)
	if err != nil {
		return nil, err
	}
	config.Timeout = keyTimeout
	patient, err := csm.New(config)
	if err != nil {
		return nil, err
	}

	return func(ctx context.Context, method, path string, body, result any, opts ...option.Option) error {
		if method == http.MethodGet {
			return quick.Call(ctx, method, path, body, result, append(opts, option.Linearizable())...)
		}

		client := quick
		if strings.HasSuffix(path, "/authorities") || strings.HasSuffix(path, "/issuers") {
			client = patient
		}
		opts = append(opts, option.Reason("Terraform"))
		err := client.Call(ctx, method, path, body, result, opts...)
		if problemOf(err).Reason != "plan-needed" {
			return err
		}
		// The change is grave. The user has confirmed this change in Terraform's own plan.
		plan, err := client.Plan(ctx, method, path, body)
		if err != nil {
			return err
		}
		return client.Call(ctx, method, path, body, result, append(opts, option.Plan(plan.Hash))...)
	}, nil
}

// servers accepts the short forms that csm accepts: without https://, and without the default port.
func (s settings) servers() (urls []string) {
	if s.Servers == nil {
		s.Servers = strings.FieldsFunc(os.Getenv("CSM_SERVER"), func(r rune) bool { return r == ',' || r == ' ' })
	}
	for _, server := range s.Servers {
		if !strings.Contains(server, "://") {
			if _, _, err := net.SplitHostPort(server); err != nil {
				server = net.JoinHostPort(strings.Trim(server, "[]"), "9640")
			}
			server = "https://" + server
		}
		urls = append(urls, server)
	}
	return urls
}

func (s settings) setTrust(config *csm.Config) error {
	pin, file := value(s.CAPin), value(s.CAFile)
	if pin == "" && file == "" {
		pin, file = os.Getenv("CSM_CA_PIN"), os.Getenv("CSM_CA_FILE")
	}
	if config.Pin = pin; file == "" || file == "system" {
		return nil
	}
	roots, err := os.ReadFile(file)
	if config.RootCAs = x509.NewCertPool(); err == nil && !config.RootCAs.AppendCertsFromPEM(roots) {
		return fmt.Errorf("%s holds no PEM certificate", file)
	}
	return err
}

func (s settings) setLogin(config *csm.Config) error {
	apiKey, certFile, keyFile := value(s.APIKey), value(s.CertFile), value(s.KeyFile)
	if apiKey == "" && certFile == "" {
		apiKey, certFile, keyFile = os.Getenv("CSM_API_KEY"), os.Getenv("CSM_CERT"), os.Getenv("CSM_KEY")
		if file := os.Getenv("CSM_API_KEY_FILE"); apiKey == "" && file != "" {
			content, err := os.ReadFile(file)
			if err != nil {
				return err
			}
			apiKey = string(content)
		}
	}
	if config.APIKey = apiKey; certFile != "" {
		pair, err := tls.LoadX509KeyPair(certFile, cmp.Or(keyFile, certFile))
		config.Certificate = &pair
		return err
	}
	if apiKey == "" {
		return errors.New("there are no credentials: set CSM_API_KEY, api_key or cert_file")
	}
	return nil
}

type warningsKey struct{}

// withWarnings makes warn add to these diagnostics.
func withWarnings(ctx context.Context, d *diag.Diagnostics) context.Context {
	return context.WithValue(ctx, warningsKey{}, d)
}

// warn shows warnings in Terraform's output. It skips empty ones.
func warn(ctx context.Context, texts ...string) {
	for _, text := range texts {
		if d, ok := ctx.Value(warningsKey{}).(*diag.Diagnostics); ok && text != "" {
			d.AddWarning(text, "")
		}
	}
}

// collect returns all items of a list.
func collect[T any](items iter.Seq2[T, error]) (all []T, err error) {
	for item, err := range items {
		if err != nil {
			return nil, err
		}
		all = append(all, item)
	}
	return all, nil
}
