package reportapi_test

import (
	"bytes"
	"context"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"golang.org/x/mod/sumdb/note"
	"golang.org/x/mod/sumdb/tlog"

	"github.com/cassandra-security-manager/csm/controller/audit/auditfile"
	"github.com/cassandra-security-manager/csm/controller/cmd/csm/commands"
	"github.com/cassandra-security-manager/csm/controller/ops/notify/sender"
	"github.com/cassandra-security-manager/csm/controller/platform/document"
	"github.com/cassandra-security-manager/csm/controller/server/resttest"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// user runs csm against a controller.
type user struct {
	*testing.T
	w         *resttest.World
	cert, key string
}

func newAdmin(t *testing.T) user {
	w := resttest.New(t, nil)
	ctx, stop := context.WithCancel(t.Context())
	ended := make(chan error)
	changed := w.Log.Store.Watch("tenants/")
	go func() { // the worker's own ticker waits for the fake clock
		defer changed.Close()
		for {
			select {
			case <-changed.C():
				_ = w.Env.Jobs.Claim(ctx)
			case <-ctx.Done():
				ended <- w.Env.Jobs.Work(ctx) // stops the jobs
				return
			}
		}
	}()
	t.Cleanup(func() { stop(); <-ended })
	return user{t, w, w.AdaCert, w.AdaKey}
}

func (u user) holder(name, role, scope string) user {
	_, u.cert, u.key = u.w.Holder(name, role, scope)
	return u
}

// csm runs a command without quoting, wants the exit code and the texts, and returns stdout.
func (u user) csm(code int, command string, texts ...string) string {
	u.Helper()
	var out, errs bytes.Buffer
	env := map[string]string{"HOME": u.TempDir(), "CSM_SERVER": u.w.Server.URL, "CSM_CA_PIN": u.w.Pin, "CSM_CERT": u.cert, "CSM_KEY": u.key}
	root := commands.Root()
	g := term.Of(root)
	g.In, g.Out, g.Err, g.Now, g.Env = strings.NewReader(""), &out, &errs, u.w.Log.Clock.Now, func(k string) string { return env[k] }
	if got := term.Run(u.Context(), root, strings.Fields(command)); got != code {
		u.Fatalf("csm %s: exit code %d, want %d\n%.2000s%s", command, got, code, &out, &errs)
	}
	for _, text := range texts {
		if !strings.Contains(out.String()+errs.String(), text) {
			u.Errorf("csm %s does not say %q:\n%.2000s%s", command, text, &out, &errs)
		}
	}
	return out.String()
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func TestAnEmptyTenantGetsEveryReport(t *testing.T) {
	t.Parallel()
	u := newAdmin(t)
	u.csm(0, "tenant create empty")
	for report, text := range map[string]string{"compliance": "0 nodes, 0 ports", "posture": "no figures of earlier days",
		"expiry": "No certificate expires", "post-quantum": "no scan has seen", "service-levels": "Nothing was measured"} {
		u.csm(0, "report run -T empty --out - --format html "+report, text)
	}
	u.csm(0, "report run -T empty --out - compliance", "%PDF")
	u.csm(0, "report run -T empty --out - --format csv posture", "day,certificates,", "T00:00:00Z,0,0,")
	u.csm(0, "report run -T empty --out - cbom", "CycloneDX")
	u.csm(0, "report run -T empty --out - oscal", "Not assessed")
	u.csm(4, "report run -T emtpy expiry")
}

func TestTheBuilderSavesFiltersAndGroups(t *testing.T) {
	t.Parallel()
	u := newAdmin(t)
	u.csm(0, "report preview --columns subject,management --filter daysLeft>30", "internal", "managed")
	u.csm(0, "report preview --filter notAfter<1d", "none")
	u.csm(0, "report set keys --group-by state --chart bar --filter management=managed")
	path := filepath.Join(t.TempDir(), "keys.csv")
	u.csm(0, "report run keys --out "+path, path)
	if got := string(must(os.ReadFile(path))); got != "\ufeffstate,count\nvalid,2\n" {
		t.Errorf("the root and its issuer give %q", got)
	}
	u.csm(0, "report run keys --format html --out -", "<svg", "Filter: management=managed")
	for command, text := range map[string]string{
		"set x --source certs":            "certificates, findings",
		"set x --filter state=expierd":    "valid, expiring",
		"set x --filter daysLeft>=3":      "needs a number",
		"set x --filter subject<a":        "cannot be compared",
		"set x --filter expired":          "not a condition",
		"set x --columns subject,expires": "notAfter",
		"set x --chart bar":               "group by",
		"set x --group-by key --sum key":  "not a number",
		"set expiry":                      "built-in",
		"run cbom --format pdf":           "json",
		"run keys --days 3":               "no option days",
		"run service-levels --month 11":   "not a month",
	} {
		u.csm(2, "report "+command, text)
	}
	u.csm(0, "report schedule set s --report keys --every day")
	u.csm(3, "report delete keys --yes", "schedule s")
	u.csm(0, "report schedule delete s --yes")
	u.csm(0, "report delete keys --yes")
	u.csm(4, "report run keys", "csm report list")
}

func TestProofsVerifyAndNeedTheRightToReadTheAuditLog(t *testing.T) {
	t.Parallel()
	u := newAdmin(t)
	u.w.RunLoop("seal the audit log")
	u.w.RunLoop("sign audit checkpoints")
	var d document.Document
	if err := json.Unmarshal([]byte(u.csm(0, "report run compliance --format json --out -")), &d); err != nil {
		t.Fatal(err)
	}
	proofs, keys := d.Sections[len(d.Sections)-2], d.Sections[len(d.Sections)-1]
	signed := must(auditfile.OpenCheckpoint(proofs.Code, []note.Verifier{must(note.NewVerifier(strings.TrimSpace(keys.Code)))}))
	if len(proofs.Table.Rows) == 0 {
		t.Fatal("no event is proved")
	}
	for _, row := range proofs.Table.Rows {
		record := must(auditfile.ParseRecord([]byte(row[5].(string))))
		var proof tlog.RecordProof
		for hash := range strings.FieldsSeq(row[6].(string)) {
			proof = append(proof, must(tlog.ParseHash(hash)))
		}
		if err := tlog.CheckRecord(proof, int64(signed.Size), signed.Root, int64(record.Seq), record.Hash); err != nil {
			t.Errorf("event %d: %v", record.Seq, err)
		}
	}
	file := strings.TrimSpace(u.csm(0, "report files -o name"))
	operator := u.holder("otto", "operator", "tenants/default")
	operator.csm(3, "report download --out - "+file, "auditEntry:list")
	operator.csm(0, "report run compliance --format html --out -", "lacks the permission")
	u.holder("carl", "operator", "tenants/default/clusters/prod").csm(3, "report run expiry")

	for _, path := range must(filepath.Glob(filepath.Join(u.w.Env.DataDir, "reports", "*"))) {
		if err := os.WriteFile(path, []byte("changed"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	u.csm(5, "report download --out - "+file, "does not match its hash")
}

func TestAScheduleSendsOnceAndStopsWithItsUsersRights(t *testing.T) {
	t.Parallel()
	u := newAdmin(t)
	received := make(chan sender.Message, 10)
	hook := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		var m sender.Message
		_ = json.NewDecoder(r.Body).Decode(&m)
		received <- m
	}))
	defer hook.Close()
	secret := filepath.Join(t.TempDir(), "secret")
	if err := os.WriteFile(secret, []byte(strings.Repeat("s", 32)), 0o600); err != nil {
		t.Fatal(err)
	}
	u.csm(0, "notify create system/hook --type webhook --url "+hook.URL+" --secret-file "+secret)
	const set = "report schedule set daily --report expiry --days 3650 --format csv --every day --send system/hook"
	u.holder("tina", "operator", "tenants/default").csm(3, set, "report:send")
	u.csm(2, set+" --at 25:00", "not a time of day")
	u.holder("otto", "operator", "system").csm(0, set, "the next run")

	u.w.Pass(72 * time.Hour)
	u.w.RunLoop("start scheduled reports")
	u.w.RunLoop("start scheduled reports")
	if m := <-received; m.Attachment == nil || !bytes.Contains(m.Attachment.Content, []byte("internal")) {
		t.Errorf("the webhook got %+v", m)
	}
	if jobs := u.csm(0, "job list -o name"); strings.Count(jobs, "report-") != 1 {
		t.Errorf("three missed days must give one job: %s", jobs)
	}
	u.csm(0, "access revoke operator certificate:otto --system --yes")
	u.w.Pass(24 * time.Hour)
	u.w.RunLoop("start scheduled reports")
	u.csm(0, "report schedule list", "inventory:list")
}

func TestDailyFiguresKeepOneRowForEachMeasuredDay(t *testing.T) {
	t.Parallel()
	u := newAdmin(t)
	for _, pause := range []time.Duration{0, time.Minute, 72 * time.Hour} {
		u.w.Pass(pause)
		u.w.RunLoop("record daily figures")
	}
	if days := u.csm(0, "report preview --source daily-figures --columns day"); strings.Count(days, "T00:00:00Z") != 2 {
		t.Errorf("days: %s", days)
	}
	u.csm(0, "report run posture --format html --out -", "<polyline")
}
