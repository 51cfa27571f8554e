//go:build linux && components

package hsmfaults

import (
	"context"
	"crypto/x509"
	"fmt"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/test/harness/controllers"
	"github.com/cassandra-security-manager/csm/test/harness/process"
	"github.com/cassandra-security-manager/csm/test/harness/programs"
	"github.com/cassandra-security-manager/csm/test/harness/rudehsm"
	"github.com/cassandra-security-manager/csm/test/harness/tier"
)

var regions = []string{"eu-west", "us-east", "ap-south"}

// caKeys counts the three keys that init makes, and the root and issuing CAs of prod.
var caKeys = 3 + 1 + len(regions)

type story struct {
	t     *testing.T
	began time.Time
	plane *controllers.Plane
	hsms  []*networkHSM
	load  *load
	hosts *process.Range
}

func TestCertificatesAreIssuedWhileHSMsFail(t *testing.T) {
	tier.Full(t)
	rudehsm.UseHelper(t)
	bin, dir := programs.Dir(t), t.TempDir()
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Minute)
	defer cancel()

	d := &story{t: t, began: time.Now()}
	defer d.close()
	if err := d.run(ctx, bin, dir); err != nil {
		t.Fatal(err)
	}
}

func (d *story) say(format string, args ...any) {
	fmt.Fprintf(d.t.Output(), "%6.1fs  %s\n", time.Since(d.began).Seconds(), fmt.Sprintf(format, args...))
}

func (d *story) check(held bool, format string, args ...any) {
	d.t.Helper()
	if !held {
		d.t.Errorf("not so: "+format, args...)
		return
	}
	d.say("  ok  "+format, args...)
}

func (d *story) close() {
	if d.plane != nil {
		d.plane.Stop()
	}
	for _, h := range d.hsms {
		h.Kill()
	}
	if d.hosts != nil {
		d.hosts.Release()
	}
}

func (d *story) run(ctx context.Context, bin, dir string) error {
	root, err := d.found(ctx, bin, dir)
	if err != nil {
		return err
	}
	loading, stop := context.WithCancel(ctx)
	defer stop()
	if d.load, err = startLoad(loading, d.plane, root); err != nil {
		return err
	}
	time.Sleep(3 * time.Second)
	d.say("at rest: %d certificates, slowest %s", d.load.sent.Load(), d.load.look().Round(time.Millisecond))
	d.check(len(d.load.issuers) == len(regions), "each region's CA signs in its own HSM: %v", slices.Sorted(maps.Keys(d.load.issuers)))
	for _, e := range events {
		if err := d.event(ctx, e); err != nil {
			return fmt.Errorf("%s: %w", e.name, err)
		}
	}
	stop()
	d.load.done.Wait()
	d.say("%d certificates asked for, %d requests failed", d.load.sent.Load(), d.load.failed.Load())
	d.check(d.load.failed.Load() == 0, "no request failed while one token lived")
	if err := d.restartWithoutHSMs(ctx); err != nil {
		return fmt.Errorf("restart without HSMs: %w", err)
	}
	if err := d.keysStayed(ctx); err != nil {
		return err
	}
	return d.listKeysOutside(ctx)
}

// found starts the HSMs and the controllers, and makes the CA.
func (d *story) found(ctx context.Context, bin, dir string) (*x509.Certificate, error) {
	for n := range regions {
		h, err := newNetworkHSM(filepath.Join(dir, fmt.Sprintf("hsm%d", n+1)))
		if err != nil {
			return nil, err
		}
		d.hsms = append(d.hsms, h)
	}
	pinFile := filepath.Join(dir, "pin")
	if err := os.WriteFile(pinFile, []byte(pin+"\n"), 0o600); err != nil {
		return nil, err
	}
	var err error
	if d.hosts, err = process.Claim(150, len(regions), 9640, 9641, 9642, 9643, 9644); err != nil {
		return nil, err
	}
	// Classical, because p11-kit does not pass on AES-GCM, by which these HSMs would encrypt post-quantum keys.
	d.plane, err = controllers.New(controllers.Options{Dir: filepath.Join(dir, "controllers"), Bin: bin, Host: d.hosts.Host,
		Regions: regions, Root: "lab", InitFlags: []string{"--key-protection", "hsm", "--signatures", "classical"}})
	if err != nil {
		return nil, err
	}
	for n, c := range d.plane.Controllers {
		const token = "hsm: {tokens: [{name: hsm, module: %s, label: %s, pin: \"file:%s\", timeout: 1s, environment: [%q]}]}\n"
		if err := c.Configure(fmt.Sprintf(token, rudehsm.Client, label, pinFile, d.hsms[n].ClientEnv()[0])); err != nil {
			return nil, err
		}
	}
	if err := d.plane.Found(ctx); err != nil {
		return nil, err
	}
	d.say("init made the system CA, a root and an issuing CA in the HSM of csm1")
	if err := d.plane.Complete(ctx); err != nil {
		return nil, err
	}
	d.say("three controllers run, each with an HSM of its own")
	ca := map[string]any{"id": "prod", "regions": regions, "keyProtection": "hsm", "signatures": "classical"}
	var made struct{ Issuers []struct{ PEM string } }
	err = controllers.Eventually(ctx, time.Minute, func() error {
		return d.plane.API.On(ctx, d.plane.Controllers[0].Address(9640), http.MethodPost, "/v1/tenants/default/authorities", ca, &made)
	})
	if err != nil {
		return nil, err
	}
	certs, err := certificate.ReadCertificates([]byte(made.Issuers[0].PEM))
	if err != nil {
		return nil, err
	}
	d.say("the CA prod has a root and %d issuing CAs, their keys in the three HSMs", len(made.Issuers)-1)
	return certs[0], nil
}

type tokenState struct{ Name, State, Problem string }

func (d *story) tokens(ctx context.Context) (out []tokenState, err error) {
	var list struct{ Items []tokenState }
	err = d.plane.API.Do(ctx, http.MethodGet, "/v1/system/tokens", nil, &list)
	return list.Items, err
}

// until waits for the state of a controller's token, and gives the time that it took.
func (d *story) until(ctx context.Context, n int, ready bool) (time.Duration, error) {
	began := time.Now()
	name := "system/tokens/" + d.plane.Controllers[n].Name + ".hsm"
	err := controllers.Eventually(ctx, 40*time.Second, func() error {
		all, err := d.tokens(ctx)
		for _, t := range all {
			if t.Name == name && (t.State == "ready") == ready {
				return nil
			}
		}
		return fmt.Errorf("%s is not as it should be: %v, %w", name, all, err)
	})
	return time.Since(began), err
}

// keysStayed looks for a key that could leave its HSM.
func (d *story) keysStayed(ctx context.Context) error {
	keys, leave := 0, 0
	for _, c := range d.plane.Controllers {
		var list struct{ Items []struct{ Extractable bool } }
		err := controllers.Eventually(ctx, time.Minute, func() error { // the last one may just be coming back
			return d.plane.API.Do(ctx, http.MethodGet, "/v1/system/tokens/"+c.Name+".hsm/keys", nil, &list)
		})
		if err != nil {
			return err
		}
		for _, k := range list.Items {
			keys++
			if k.Extractable {
				leave++
			}
		}
	}
	d.check(keys == caKeys && leave == 0, "%d keys are in the HSMs, %d could leave them", keys, leave)
	return nil
}

// event is one fault of one HSM, and its end.
type event struct {
	name string
	hsm  int
	// leaves: the token goes out of use meanwhile.
	leaves     bool
	cause, end func(ctx context.Context, h *networkHSM) error
}

func rules(lines ...string) func(context.Context, *networkHSM) error {
	return func(_ context.Context, h *networkHSM) error { return h.Rules.Write(lines...) }
}

var events = []event{
	{"its server is killed", 1, true, func(_ context.Context, h *networkHSM) error { h.Kill(); return nil },
		func(_ context.Context, h *networkHSM) error { return h.Start() }},
	{"it hangs", 0, true, func(_ context.Context, h *networkHSM) error { return h.Signal(syscall.SIGSTOP) },
		func(_ context.Context, h *networkHSM) error { return h.Signal(syscall.SIGCONT) }},
	{"each signature takes 200 ms", 2, false, rules("C_Sign delay 200"), rules()},
	{"its server is restarted", 2, false, func(_ context.Context, h *networkHSM) error { h.Kill(); return h.Start() }, rules()},
	{"it logs out again and again", 1, false, rules("C_SignInit logout every=5"), rules()},
	{"each call fails", 0, true, rules("* return DEVICE_ERROR"), rules()},
	{"it is replaced by an empty one, then restored from its backup", 1, false, func(_ context.Context, h *networkHSM) error {
		return h.empty()
	}, func(ctx context.Context, h *networkHSM) error { return h.restore(ctx) }},
}

// event has a fault happen under load, and watches what comes of it.
func (d *story) event(ctx context.Context, e event) error {
	c := d.plane.Controllers[e.hsm]
	failed, sent := d.load.failed.Load(), d.load.sent.Load()
	d.load.look()
	d.say("the HSM of %s: %s", c.Name, e.name)
	if err := e.cause(ctx, d.hsms[e.hsm]); err != nil {
		return err
	}
	if e.leaves {
		took, err := d.until(ctx, e.hsm, false)
		d.check(err == nil, "it left the rotation after %s", took.Round(10*time.Millisecond))
	}
	time.Sleep(4 * time.Second)
	if err := e.end(ctx, d.hsms[e.hsm]); err != nil {
		return err
	}
	took, err := d.until(ctx, e.hsm, true)
	d.check(err == nil, "it is back %s after the fault ended", took.Round(10*time.Millisecond))
	time.Sleep(time.Second)
	lost := d.load.failed.Load() - failed
	d.check(lost == 0, "%d requests meanwhile, %d failed, the slowest took %s", d.load.sent.Load()-sent, lost,
		d.load.look().Round(time.Millisecond))
	if lost > 0 {
		d.say("          %v", d.load.last)
	}
	return nil
}
