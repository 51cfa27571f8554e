package s3

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net"
	"net/http"
	"strings"
	"time"

	"github.com/minio/minio-go/v7"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

// maxSkew is the difference between clocks at which Amazon S3 refuses a request.
const maxSkew = 15 * time.Minute

// checkClock matters also for a store that accepts any time: the end of a lock is computed from our clock.
func (b *Bucket) checkClock() error {
	ahead, direction := time.Duration(b.transport.ahead.Load()), "ahead of"
	if ahead.Abs() <= maxSkew {
		return nil
	}
	if ahead < 0 {
		direction = "behind"
	}
	return fault.New(fault.Unavailable, "s3-clock-skew", "the clock of the S3 store %s is %s %s this machine's",
		b.host(), ahead.Abs().Round(time.Minute), direction).Do("correct the clock that is wrong; see `chronyc tracking` on both")
}

// explain turns an error of the client into a fault. action completes "failed to", and name is a file or empty.
func (b *Bucket) explain(err error, action, name string) error {
	var known *fault.Error
	if err == nil || errors.Is(err, context.Canceled) || errors.As(err, &known) {
		return err
	}
	failed := "failed to " + action + " " + b.Location(name)
	var answer minio.ErrorResponse
	if !errors.As(err, &answer) || answer.StatusCode == 0 {
		return b.unreachable(err, failed)
	}
	if skewed := b.checkClock(); skewed != nil && answer.StatusCode == http.StatusForbidden {
		return skewed
	}
	// The store's own message is left out where it may quote the request, with its access key.
	switch code := answer.Code; {
	case code == "NoSuchBucket":
		return fault.New(fault.Unavailable, "s3-no-bucket", "%s: %s has no bucket %s", failed, b.host(), b.bucket).
			Do("create the bucket, or correct its name; a store outside AWS may also need s3.path_style: true")
	case answer.StatusCode == http.StatusNotFound && name != "":
		return b.notFound(name)
	case code == "InvalidAccessKeyId", code == "SignatureDoesNotMatch", code == "ExpiredToken", code == "InvalidToken":
		return fault.New(fault.Unavailable, "s3-wrong-credentials", "%s: the store rejects the credentials (%s)", failed, code).
			Do("correct the access key and the secret key; a file is read again without a restart")
	case code == "AuthorizationHeaderMalformed", code == "InvalidRegion", code == "PermanentRedirect":
		return fault.New(fault.Unavailable, "s3-wrong-region", "%s: the bucket is in %.64s (%s)", failed,
			cmp.Or(answer.Region, "another region"), code).Do("correct s3.region and s3.endpoint")
	case answer.StatusCode == http.StatusForbidden:
		return fault.New(fault.Unavailable, "s3-denied", "%s: the store denies access (%.64s): %.500q", failed, code,
			b.withoutCredentials(answer.Message)).
			Do("give the credentials the permissions that docs/guides/backup.md lists; " +
				"if the bucket's policy requires encryption, set s3.encryption")
	case answer.StatusCode >= http.StatusInternalServerError || answer.StatusCode == http.StatusTooManyRequests:
		return fault.New(fault.Unavailable, "s3-unavailable", "%s: the store answers %d %s", failed, answer.StatusCode,
			http.StatusText(answer.StatusCode)).Do("check the store at %s, and try again", b.host())
	}
	return fault.New(fault.Unavailable, "s3-refused", "%s: the store answers %d %.64s: %.200q", failed, answer.StatusCode,
		answer.Code, answer.Message).Do("check s3.endpoint and the settings of the bucket")
}

func (b *Bucket) withoutCredentials(text string) string {
	keys, err := b.client.GetCreds()
	if err != nil {
		return ""
	}
	for _, key := range []string{keys.SessionToken, keys.SecretAccessKey, keys.AccessKeyID} {
		if key != "" {
			text = strings.ReplaceAll(text, key, "[redacted]")
		}
	}
	return text
}

func (b *Bucket) unreachable(err error, failed string) error {
	remedy := "check the store at " + b.host() + " and the network, and try again"
	if wrong, ok := errors.AsType[x509.HostnameError](err); ok && strings.HasPrefix(wrong.Host, b.bucket+".") {
		remedy = "set s3.path_style: true, because the store's certificate does not cover the bucket as a host name"
	} else if _, ok := errors.AsType[*tls.CertificateVerificationError](err); ok {
		remedy = "name the store's CA in s3.ca, and use a host name of its certificate in s3.endpoint"
	} else if _, ok := errors.AsType[*net.DNSError](err); ok {
		remedy = "check s3.endpoint; a store outside AWS may need s3.path_style: true"
	}
	return fault.Wrap(err, fault.Unavailable, "s3-unreachable", "%s", failed).Do("%s", remedy)
}

func (b *Bucket) notFound(name string) error {
	return fault.New(fault.NotFound, "s3-no-file", "there is no file %s", b.Location(name)).Do("check its name")
}
