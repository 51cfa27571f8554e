//go:build linux && components

package packages_test

import (
	"context"
	"crypto"
	"crypto/sha512"
	"debug/elf"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/keys/hsm"
	"github.com/cassandra-security-manager/csm/shared/config"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/test/harness/rudehsm"
	"github.com/cassandra-security-manager/csm/test/harness/tier"
)

// helper is the folder of csm-pkcs11 as the package installs it.
func helper(t *testing.T) string {
	t.Helper()
	root := t.TempDir()
	run(t, "dpkg-deb", "-x", build(t, "csm-controller", "deb"), root)
	return filepath.Join(root, "usr/bin")
}

// newestGlibc is that of RHEL 7. Debian 9 has a newer one.
var newestGlibc = []int{2, 17}

func TestTheHSMHelperRunsOnOldDistributions(t *testing.T) {
	tier.Full(t)
	program, err := elf.Open(filepath.Join(helper(t), "csm-pkcs11"))
	if err != nil {
		t.Fatal(err)
	}
	defer program.Close()
	symbols, err := program.ImportedSymbols()
	if err != nil || len(symbols) == 0 {
		t.Fatalf("%d symbols, %v", len(symbols), err)
	}
	for _, s := range symbols {
		if s.Version != "" && slices.Compare(glibc(t, s.Version), newestGlibc) > 0 {
			t.Errorf("%s needs %s", s.Name, s.Version)
		}
	}
	libraries, err := program.ImportedLibraries()
	if err != nil {
		t.Fatal(err)
	}
	for _, l := range libraries {
		if !slices.Contains([]string{"libc.so.6", "libpthread.so.0", "libdl.so.2"}, l) {
			t.Errorf("it needs %s, which is not in every glibc", l)
		}
	}
}

// glibc reads a version like GLIBC_2.3.4.
func glibc(t *testing.T, version string) (out []int) {
	t.Helper()
	for part := range strings.SplitSeq(strings.TrimPrefix(version, "GLIBC_"), ".") {
		n, err := strconv.Atoi(part)
		if err != nil {
			t.Fatalf("%q is no version of glibc", version)
		}
		out = append(out, n)
	}
	return out
}

func TestThePackagedHSMHelperSigns(t *testing.T) {
	tier.Full(t)
	t.Setenv("PATH", helper(t)+":"+os.Getenv("PATH"))
	token := rudehsm.NewToken(t, "issuing", "1234")
	pin := filepath.Join(t.TempDir(), "pin")
	if err := os.WriteFile(pin, []byte(token.PIN), 0o600); err != nil {
		t.Fatal(err)
	}
	tokens, err := hsm.New(hsm.Config{Tokens: []hsm.TokenConfig{{Name: "a", Module: rudehsm.SoftHSM, Label: token.Label,
		PIN: config.Reference("file:" + pin), Environment: token.Env}}},
		slog.New(slog.NewTextHandler(t.Output(), nil)))
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan struct{})
	go func() { defer close(done); _ = tokens.Run(ctx) }()
	t.Cleanup(func() { cancel(); <-done })
	public, _, err := tokens.Generate(ctx, "", algorithm.P384, []byte("1"), "ca")
	if err != nil {
		t.Fatal(err)
	}
	digest := sha512.Sum384([]byte("to be signed"))
	if _, err := tokens.Sign(ctx, public, []byte("1"), digest[:], crypto.SHA384); err != nil {
		t.Fatal(err)
	}
}

// hsmSection goes behind controller.yaml. The library lies in /opt, as those of vendors do.
const hsmSection = `hsm:
  tokens:
    - {name: rack-a, module: /opt/hsm/lib/libsofthsm2.so, label: issuing, pin: "file:/var/lib/csm/token.pin", environment: [SOFTHSM2_CONF=/etc/hsm/softhsm2.conf]}
`

// hsmDropIn is that of docs/start/packages.md.
const hsmDropIn = `[Service]
SupplementaryGroups=hsm
PrivateDevices=no
DevicePolicy=closed
DeviceAllow=/dev/hsm0 rw
`

// TestAnHSMUnderSystemd makes a CA in a token of SoftHSM from the shipped unit, with all its limits.
func TestAnHSMUnderSystemd(t *testing.T) {
	tier.Full(t) // boots a machine of its own as root
	build(t, "csm", "deb")
	s := site{boot(t, filepath.Join(source(t), "build/packages")+":/packages"), t}
	s.do("dpkg -i /packages/csm_*.deb /packages/csm-controller_*.deb")
	s.system()
	s.do(`install -d /opt/hsm/lib /etc/hsm && cp -L /usr/lib/softhsm/libsofthsm2.so /opt/hsm/lib/ && mkdir /var/lib/csm/tokens
printf 'directories.tokendir = /var/lib/csm/tokens\n' >/etc/hsm/softhsm2.conf
SOFTHSM2_CONF=/etc/hsm/softhsm2.conf softhsm2-util --init-token --free --label issuing --pin 1234 --so-pin so-1234
printf 1234 >/var/lib/csm/token.pin && chmod 600 /var/lib/csm/token.pin && chown -R csm: /var/lib/csm/tokens /var/lib/csm/token.pin`)
	s.do("cat >>/etc/csm/controller.yaml <<'EOF'\n" + hsmSection + "EOF")
	s.do("systemctl restart csm-controller")
	s.until("csm key hsm list", has("ready"))
	s.do("csm ca create vault --key-protection hsm && csm key hsm test csm1.rack-a")
	t.Run("a drop-in gives it a group and a device", func(t *testing.T) { dropsIn(s.as(t)) })
}

func dropsIn(s site) {
	s.do(`groupadd hsm && chgrp hsm /etc/hsm/softhsm2.conf && chmod 640 /etc/hsm/softhsm2.conf && mknod -m 660 /dev/hsm0 c 1 5 && systemctl restart csm-controller`)
	s.until("csm key hsm list", has("failing"))
	s.do("mkdir -p /etc/systemd/system/csm-controller.service.d")
	s.write("/etc/systemd/system/csm-controller.service.d/hsm.conf", hsmDropIn, 0o644)
	device := "test -e /proc/$(systemctl show -P MainPID csm-controller)/root/dev/hsm0"
	if _, err := s.try(device); err == nil {
		s.t.Error("the shipped unit shows devices")
	}
	s.do("systemctl daemon-reload && systemctl restart csm-controller")
	s.until("csm key hsm list", has("ready"))
	s.do("csm key hsm test csm1.rack-a && " + device)
}
