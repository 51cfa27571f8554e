package node

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/tls"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/agent/install"
	"github.com/cassandra-security-manager/csm/agent/medusa"
	"github.com/cassandra-security-manager/csm/agent/probe"
	"github.com/cassandra-security-manager/csm/agent/restart"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/cql"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/text/clip"
)

const (
	// medusaTick is how often the agent reads medusa.ini.
	medusaTick = 5 * time.Second
	// The agent asks the controllers every medusaRetry while a migration may wait for it, and otherwise every medusaPoll.
	medusaRetry, medusaPoll = 10 * time.Second, time.Minute
	// maxMedusaBackoff limits the wait after failures. It grows, because a controller dials all nodes for each attempt.
	maxMedusaBackoff = 5 * time.Minute
	// medusaRoundFor includes the wait for a new role.
	medusaRoundFor = time.Minute
	// medusaTrialFor is how long new files may fail their trial before the agent asks for others.
	medusaTrialFor = 10 * time.Minute
	// maxMedusaProblem, in bytes, is within the protocol's bound.
	maxMedusaProblem = 190
)

// medusaProblem is zero after a round that succeeded.
type medusaProblem struct {
	text string
	// isUnwritable is true if the helper cannot edit medusa.ini.
	isUnwritable bool
}

// medusaKeeper gives Medusa its files, and keeps medusa.ini in step with Cassandra.
type medusaKeeper struct {
	*shared
	folder medusa.Folder
	// askAt and editAt are the earliest times of the next request to the controllers, and to the helper.
	askAt, editAt time.Time
	backoff       time.Duration
	// askErr and editErr are the outcomes of the last ones. isChecked is true once the helper has answered.
	askErr, editErr error
	isChecked       bool
	// untried are files that Cassandra has not accepted yet.
	untried  *medusa.Files
	received time.Time
}

func newMedusaKeeper(sh *shared) *medusaKeeper {
	return &medusaKeeper{shared: sh, folder: medusa.FolderIn(sh.o.Instance.StoreFolders()[0])}
}

func (k *medusaKeeper) watchMedusa(ctx context.Context) {
	ticker := k.o.Clock.NewTicker(medusaTick)
	defer ticker.Stop()

	for {
		select {
		case <-ctx.Done():
			return
		case <-ticker.Chan():
			k.keep(ctx)
		}
	}
}

func (sh *shared) readMedusa() (medusa.Config, error) {
	return medusa.Read(sh.o.Instance.MedusaFile(), sh.o.Instance.StoreFolders()[0])
}

// whyNoMedusaEdit says why the agent leaves a readable medusa.ini alone, or returns "".
func (sh *shared) whyNoMedusaEdit(c medusa.Config) string {
	_, hasEditor := sh.o.Restarter.(restart.MedusaEditor)
	switch {
	case c.Obstacle != "":
		return c.Obstacle
	case !sh.o.Instance.ManageYAML || !hasEditor:
		return "the agent may not edit files; `csm-agent join --allow edit` allows it"
	case len(sh.o.Config.Cassandra) > 1 && sh.o.Instance.MedusaConfig == "":
		return "the host has several instances; set medusa_config in agent.yaml"
	}
	return ""
}

func medusaView(c medusa.Config, inst *cassandra.Instance) (v medusa.View, isKnown bool) {
	next := inst.Settings()
	if next == nil {
		return v, false
	}

	v = medusa.View{Config: c, Running: *cmp.Or(inst.Loaded, next), Next: *next, AsksForPassword: asksForPassword(inst.RunningAuthenticator())}
	v.Running.JVM.JMXLogin, v.Next.JVM.JMXLogin = inst.Launch.Running.JMXLogin, inst.Launch.File.JMXLogin
	return v, true
}

// medusaFacts returns nil if Medusa is not installed.
func (ck *configKeeper) medusaFacts(inst *cassandra.Instance) *agentv1.MedusaFacts {
	if !medusa.IsInstalled(ck.o.Instance.MedusaFile(), os.Getenv("PATH")) {
		return nil
	}
	c, err := ck.readMedusa()
	if err != nil {
		return &agentv1.MedusaFacts{}
	}

	ck.mu.Lock()
	problem := ck.medusaProblem
	ck.mu.Unlock()

	f, obstacle := c.Facts(), ck.whyNoMedusaEdit(c)
	v, _ := medusaView(c, inst)
	f.AgentServes, f.KeepsLogin = obstacle == "" && !problem.isUnwritable, v.KeepsLogin()
	if inst.OtherPorts.OmitsCQL { // no files help then (CassandraConfigReader.native_port in Medusa 0.31)
		f.HasBundle, f.HasTls = false, false
	}
	if inst.OtherPorts.OmitsCQL && !f.AgentServes {
		obstacle = fmt.Sprintf("with TLS, Medusa dials port 9142; add `native_transport_port: %d` to cassandra.yaml, without a restart", inst.NativePort)
	}

	f.Problem = clip.Bytes(cmp.Or(obstacle, problem.text), maxMedusaProblem)
	return f
}

// whyMedusaLacksJMXLogin holds the restart after which Medusa would write empty backups.
func (ck *configKeeper) whyMedusaLacksJMXLogin() string {
	c, err := ck.readMedusa()
	if err != nil || ck.whyNoMedusaEdit(c) != "" || !ck.presence.Normal() { // the agent would not write it now
		return ""
	}
	if c.Lines.JMX || c.HasOwnJMXLogin {
		return ""
	}

	ck.mu.Lock()
	defer ck.mu.Unlock()
	if ck.medusaProblem.isUnwritable && !c.Lines.TLS { // the controllers' gate has decided, as for an agent without consent
		return ""
	}
	return "the agent has not written the login to JMX into " + ck.o.Instance.MedusaFile()
}

func (k *medusaKeeper) keep(ctx context.Context) {
	c, err := k.readMedusa()
	if err != nil {
		return
	}
	inst := k.changeableInstance()
	if inst == nil {
		return
	}
	v, isKnown := medusaView(c, inst)
	if !isKnown {
		return
	}

	ctx, cancel := context.WithTimeout(ctx, medusaRoundFor)
	defer cancel()

	// The edit comes first, so that no bundle is made for a file that cannot name it. Files in use are renewed in any case.
	mayEdit := k.whyNoMedusaEdit(c) == ""
	if mayEdit {
		k.edit(ctx, v, inst.OtherPorts.OmitsCQL)
	}
	if v.WantsFiles() && (c.Lines.TLS || mayEdit && k.editErr == nil) {
		k.renew(ctx, v, inst)
	} else {
		k.askErr, k.untried = nil, nil
	}
	k.report()
}

// changeableInstance returns nil while Cassandra is down, or the agent may change nothing.
func (k *medusaKeeper) changeableInstance() *cassandra.Instance {
	if _, isHeld := install.Held(k.o.Config.HoldFile); isHeld || k.halted() != nil || k.shared.folder.Copied() {
		return nil
	}

	k.mu.Lock()
	defer k.mu.Unlock()
	if !k.up || k.released != "" {
		return nil
	}
	return k.lastInst
}

// edit calls the helper once even if nothing differs, so that a plan knows whether it can write the file.
func (k *medusaKeeper) edit(ctx context.Context, v medusa.View, omitsPort bool) {
	// With lost files, the lines stay: the port may require TLS, and new files are due.
	have, want := v.Config.Lines, v.Lines(v.Config.Lines.TLS || k.folder.Held() != nil)
	if _, err := os.Stat(k.o.Instance.JMXLoginFile()); err != nil { // nodetool fails without it, but the agent writes a lost one again
		want.JMX = have.JMX && v.Running.JVM.JMXLogin
	}

	lacksPort := want.TLS && omitsPort
	isDone := have == want && !lacksPort && k.isChecked && k.editErr == nil
	editor, ok := k.o.Restarter.(restart.MedusaEditor)
	if isDone || !ok || k.o.Clock.Now().Before(k.editAt) {
		return
	}

	k.editErr, k.isChecked = editor.EditMedusa(ctx, want), true
	if k.editErr != nil {
		k.editAt = k.o.Clock.Now().Add(medusaRetry)
		return
	}
	if have == want {
		return
	}

	k.log.Info("edited Medusa's file", "file", k.o.Instance.MedusaFile(), "tls", want.TLS, "login", want.Login, "jmx", want.JMX)
	k.poke()
	if have.TLS && !want.TLS {
		k.editErr = k.folder.Remove()
	}
}

// shouldAsk is also true before the next poll if the files that medusa.ini names are lost, because backups fail until then.
func (k *medusaKeeper) shouldAsk(v medusa.View) bool {
	switch {
	case !k.o.Clock.Now().Before(k.askAt):
		return true
	case k.askErr != nil: // the backoff holds
		return false
	case k.o.Clock.Since(k.received) <= medusaRetry:
		return false
	}
	return v.Config.Lines.TLS && k.folder.Held() == nil
}

func (k *medusaKeeper) renew(ctx context.Context, v medusa.View, inst *cassandra.Instance) {
	if !k.shouldAsk(v) {
		return
	}

	if k.untried == nil || k.o.Clock.Since(k.received) > medusaTrialFor {
		k.untried, k.askErr = k.fetch(ctx, v.KeepsLogin())
		k.received = k.o.Clock.Now()
	}

	isNew := k.untried != nil
	if isNew {
		k.askErr = k.installUntried(ctx, inst)
	}

	if k.askErr != nil {
		k.backoff = min(max(2*k.backoff, medusaRetry), maxMedusaBackoff)
		k.askAt = k.o.Clock.Now().Add(k.backoff)
		return
	}

	wait := medusaPoll
	if isNew || !v.Config.Lines.TLS && k.isMigrating() { // the next request confirms new files
		wait = medusaRetry
	}
	k.askAt, k.backoff = k.o.Clock.Now().Add(wait), 0
}

func (k *medusaKeeper) isMigrating() bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.target.GetMigration() != nil
}

// fetch returns nil if no new files are due.
func (k *medusaKeeper) fetch(ctx context.Context, keepsLogin bool) (*medusa.Files, error) {
	request := &agentv1.GetMedusaFilesRequest{HeldSha256: k.folder.Held(), HasOwnLogin: keepsLogin}
	r, err := k.ask(ctx, request)
	if err != nil || !r.IsDue {
		return nil, err
	}

	key, err := algorithm.Generate(algorithm.Default, rand.Reader)
	if err != nil {
		return nil, fmt.Errorf("generate a key: %w", err)
	}
	encoded, err := certificate.EncodeKeyPEM(key)
	if err != nil {
		return nil, fmt.Errorf("encode the key: %w", err)
	}
	if request.Csr, err = certificate.NewRequest(key, certificate.Names{}); err != nil {
		return nil, fmt.Errorf("make a certificate request: %w", err)
	}

	if r, err = k.ask(ctx, request); err != nil || len(r.Chain) == 0 {
		return nil, err
	}
	return &medusa.Files{Anchors: r.Anchors, Chain: r.Chain, Key: encoded, Username: r.Username, Password: r.Password}, nil
}

func (k *medusaKeeper) ask(ctx context.Context, request *agentv1.GetMedusaFilesRequest) (r *agentv1.GetMedusaFilesResponse, err error) {
	err = k.client.Call(ctx, func(ctx context.Context, c agentv1.AgentServiceClient) (err error) {
		r, err = c.GetMedusaFiles(ctx, request)
		if status.Code(err) == codes.Unimplemented { // a controller that does not offer the call has no files
			r, err = &agentv1.GetMedusaFilesResponse{}, nil
		}
		return err
	})
	return r, err
}

// installUntried first connects as Medusa would, so that files that fail never replace working settings.
func (k *medusaKeeper) installUntried(ctx context.Context, inst *cassandra.Instance) error {
	if err := tryMedusaFiles(ctx, inst, *k.untried, k.now()); err != nil {
		return fmt.Errorf("connect with Medusa's new files: %w", err)
	}
	if err := k.folder.Install(*k.untried); err != nil {
		return err
	}

	k.log.Info("installed Medusa's files", "folder", k.folder, "role", k.untried.Username)
	k.untried = nil
	return nil
}

// tryMedusaFiles speaks only TLS 1.2 and verifies no name, like Medusa.
func tryMedusaFiles(ctx context.Context, inst *cassandra.Instance, files medusa.Files, now time.Time) error {
	pair, badPair := tls.X509KeyPair(files.Chain, files.Key)
	anchors, badAnchors := certificate.DecodePEM(files.Anchors)
	if err := errors.Join(badPair, badAnchors); err != nil {
		return err
	}

	config := &tls.Config{MinVersion: tls.VersionTLS12, MaxVersion: tls.VersionTLS12, CipherSuites: probe.CipherSuites(),
		InsecureSkipVerify: true, // VerifyConnection checks the chain
		VerifyConnection: func(cs tls.ConnectionState) error {
			return itself(cs.PeerCertificates, &tls.Certificate{}, anchors, "", now)
		},
		GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return &pair, nil }}

	port := inst.CQLPort()
	c, err := cql.Open(ctx, cql.Options{Address: netip.AddrPortFrom(port.Address, port.Port).String(), TLS: config,
		Username: files.Username, Password: []byte(files.Password)})
	if err != nil {
		return err
	}
	c.Close()
	return nil
}

func (k *medusaKeeper) report() {
	problem := medusaProblem{isUnwritable: k.editErr != nil}
	err := cmp.Or(k.editErr, k.askErr)
	if err != nil {
		problem.text = err.Error()
	}

	k.mu.Lock()
	isNew := problem != k.medusaProblem
	k.medusaProblem = problem
	k.mu.Unlock()
	if !isNew {
		return
	}

	k.poke()
	if err != nil {
		k.log.Warn("failed to give Medusa its files; will retry", "error", err)
	}
}
