package s3

import (
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
)

// denier refuses every request without using the network, and keeps the last one.
type denier struct{ last *http.Request }

func (d *denier) RoundTrip(r *http.Request) (*http.Response, error) {
	d.last = r
	return &http.Response{StatusCode: http.StatusForbidden, Header: http.Header{}, Request: r, Body: io.NopCloser(strings.NewReader(
		"<Error><Code>AccessDenied</Code><Message>KEYID lacks kms:GenerateDataKey</Message></Error>"))}, nil
}

func TestAnUploadGoesToTheConfiguredEndpointWithItsEncryption(t *testing.T) {
	t.Setenv("AWS_ACCESS_KEY_ID", "KEYID")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "hunter2")
	const plain, dual = "s3.eu-west-1.amazonaws.com", "s3.dualstack.eu-west-1.amazonaws.com"
	for _, c := range []struct{ endpoint, bucket, encryption, key, want string }{
		{plain, "acme", "", "", "acme." + plain + "/f"},
		{dual, "acme", "AES256", "", "acme." + dual + "/f"},
		{plain, "acme.example", "aws:kms", "arn:key", plain + "/acme.example/f"},
	} {
		b, err := Open(Config{Endpoint: "https://" + c.endpoint, Encryption: c.encryption, KMSKey: c.key}, Scheme+c.bucket, Lock{})
		if err != nil {
			t.Fatal(err)
		}
		store := &denier{}
		b.transport.next = store
		if err := b.Put(t.Context(), "f", strings.NewReader("x"), 1); !strings.Contains(fmt.Sprint(err), "[redacted] lacks kms:") {
			t.Fatal(err)
		}
		if r := store.last; r.URL.Host+r.URL.Path != c.want || r.Header.Get("X-Amz-Server-Side-Encryption") != c.encryption ||
			r.Header.Get("X-Amz-Server-Side-Encryption-Aws-Kms-Key-Id") != c.key {
			t.Errorf("%+v: %s %v", c, r.URL, r.Header)
		}
	}
}
