package s3

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/shared/config"
)

func TestCheckNamesEachMistake(t *testing.T) {
	const endpoint, bucket = "https://s3.example.net:9000", "s3://acme/csm"
	for _, c := range []struct {
		key    string
		config Config
		to     string
		lock   Lock
	}{
		{"", Config{}, "file:///backups", Lock{}},
		{"", Config{Endpoint: endpoint + "/"}, "S3://acme/a/b=c/", Lock{Compliance, time.Hour}},
		{"s3.endpoint", Config{}, bucket, Lock{}},
		{"s3.endpoint", Config{Endpoint: "s3.example.net:9000"}, bucket, Lock{}},
		{"s3.endpoint", Config{Endpoint: endpoint + "/acme"}, bucket, Lock{}},
		{"s3.endpoint", Config{Endpoint: "https://key:hunter2@s3.example.net"}, bucket, Lock{}},
		{"s3.ca", Config{Endpoint: "http://s3.example.net", CA: "/ca.pem"}, bucket, Lock{}},
		{"s3.region", Config{Endpoint: endpoint, Region: "eu west"}, bucket, Lock{}},
		{"s3.secret_key", Config{Endpoint: endpoint, AccessKey: "env:A"}, bucket, Lock{}},
		{"s3.secret_key", Config{Endpoint: endpoint, AccessKey: "env:A", SecretKey: "vault://kv/a#b"}, bucket, Lock{}},
		{"s3", Config{Endpoint: endpoint, CredentialsFile: "/keys", IAMRole: true}, bucket, Lock{}},
		{"s3.encryption", Config{Endpoint: endpoint, Encryption: "true"}, bucket, Lock{}},
		{"s3.kms_key", Config{Endpoint: endpoint, KMSKey: "arn:key"}, bucket, Lock{}},
		{"s3.profile", Config{Endpoint: endpoint, Profile: "csm"}, bucket, Lock{}},
		{"backup.to", Config{Endpoint: endpoint}, "s3:s3.example.net/acme", Lock{}},
		{"backup.to", Config{Endpoint: endpoint}, "s3://key:hunter2@acme", Lock{}},
		{"backup.to", Config{Endpoint: endpoint}, "s3://acme/csm?region=eu", Lock{}},
		{"backup.to", Config{Endpoint: endpoint}, "s3://acme/../other", Lock{}},
		{"backup.lock", Config{}, "file:///backups", Lock{Compliance, time.Hour}},
		{"backup.lock.mode", Config{Endpoint: endpoint}, bucket, Lock{Period: time.Hour}},
		{"backup.lock.period", Config{Endpoint: endpoint}, bucket, Lock{Mode: Governance}},
	} {
		var p config.Problems
		c.config.Check(&p, IsLocation(c.to))
		CheckTarget(&p, "backup", c.to, c.lock)
		var keys []string
		for _, problem := range p.List() {
			keys = append(keys, problem.Key)
		}
		if strings.Join(keys, " ") != c.key || strings.Contains(fmt.Sprint(p.List()), "hunter2") {
			t.Errorf("%+v: %v", c, p.List())
		}
	}
}

func TestCredentialsComeFromTheOneConfiguredSource(t *testing.T) {
	file := func(text string) string {
		path := filepath.Join(t.TempDir(), "keys")
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	t.Setenv("AWS_ACCESS_KEY_ID", "env")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "env-secret")
	t.Setenv("AWS_SESSION_TOKEN", "")
	profiles := file("\ufeff# keys\r\n[default]\r\naws_access_key_id=a\r\naws_secret_access_key = b#/+=\r\n" +
		"[csm]\nAWS_ACCESS_KEY_ID = c ; note\naws_secret_access_key = \"d\"\naws_session_token = e\n")
	for want, c := range map[string]Config{
		"env env-secret ":           {},
		"env f ":                    {AccessKey: "env:AWS_ACCESS_KEY_ID", SecretKey: config.Reference("file:" + file("f\r\n"))},
		"a b#/+= ":                  {CredentialsFile: profiles},
		"c d e":                     {CredentialsFile: profiles, Profile: "csm"},
		"section [prod]":            {CredentialsFile: profiles, Profile: "prod"},
		"not an AWS credentials":    {CredentialsFile: file("hunter2\n")},
		"CSM_TEST_UNSET is not set": {AccessKey: "env:CSM_TEST_UNSET", SecretKey: "env:AWS_SECRET_ACCESS_KEY"},
	} {
		v, err := newProvider(c).Retrieve()
		got := v.AccessKeyID + " " + v.SecretAccessKey + " " + v.SessionToken
		if err == nil && got != want || err != nil && (!strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "hunter2")) {
			t.Errorf("want %q, got %q, %v", want, got, err)
		}
	}
}

func TestARoleIsUsedOnlyWhenChosen(t *testing.T) {
	cloud := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprint(w, `{"AccessKeyId":"role","SecretAccessKey":"s","Token":"t","Expiration":"2200-01-01T00:00:00Z"}`)
	}))
	defer cloud.Close()
	for _, entry := range os.Environ() {
		if name, _, _ := strings.Cut(entry, "="); strings.HasPrefix(name, "AWS_") {
			t.Setenv(name, "")
		}
	}
	t.Setenv("AWS_CONTAINER_CREDENTIALS_FULL_URI", cloud.URL) // the library then asks no other address
	if v, err := newProvider(Config{}).Retrieve(); err == nil {
		t.Errorf("without iam_role: %+v", v)
	}
	p := newProvider(Config{IAMRole: true})
	if v, err := p.Retrieve(); err != nil || v.AccessKeyID != "role" || v.SessionToken != "t" || p.IsExpired() {
		t.Errorf("with iam_role: %+v, %v", v, err)
	}
}

func TestWhenARetentionCoversALock(t *testing.T) {
	now := time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
	later := now.Add(2 * time.Hour)
	for _, c := range []struct {
		retention Retention
		lock      Lock
		want      bool
	}{
		{Retention{}, Lock{}, true},
		{Retention{}, Lock{Governance, time.Hour}, false},
		{Retention{LegalHold: true}, Lock{Governance, time.Hour}, false},
		{Retention{Mode: Governance, Until: later}, Lock{Governance, time.Hour}, true},
		{Retention{Mode: Compliance, Until: later}, Lock{Governance, time.Hour}, true},
		{Retention{Mode: Governance, Until: later}, Lock{Compliance, time.Hour}, false},
		{Retention{Mode: Compliance, Until: later}, Lock{Compliance, 3 * time.Hour}, false},
	} {
		if c.retention.Covers(c.lock, now) != c.want {
			t.Errorf("%+v", c)
		}
	}
}
