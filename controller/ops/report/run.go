package report

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/ops/notify/sender"
	"github.com/cassandra-security-manager/csm/controller/ops/report/content"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/jobs"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// The permissions to run a report, and to send one through a channel. The second is checked on the channel.
const (
	PermissionRun  = "report:run"
	PermissionSend = "report:send"
)

const (
	jobKind = "report"
	// maxAttachment is what mail servers usually accept, once base64 has added a third.
	maxAttachment = 7 << 20
	// A failed delivery is tried sendAttempts times in all, sendPause apart.
	sendAttempts = 3
	sendPause    = 10 * time.Second
)

// JobKind returns the kind of job that writes and sends a report.
func (s *Reports) JobKind() jobs.Kind {
	return jobs.Kind{Name: jobKind, Permission: PermissionRun, Run: s.run}
}

// Start checks a run with the caller's rights, and queues its job. The job's result is a ReportFile.
func (s *Reports) Start(ctx context.Context, name string, o ReportOptions) (jobs.Job, error) {
	b, err := s.prepare(ctx, name, &o)
	if err != nil {
		return jobs.Job{}, err
	}
	job, _, err := s.Jobs.Start(ctx, jobs.Request{Kind: jobKind, Tenant: tenantOf(name), Target: name, Params: o,
		Title: fmt.Sprintf("Write the report %q", b.title)})
	return job, err
}

// prepare completes and checks the options, and checks the caller's rights on the data and the channels.
func (s *Reports) prepare(ctx context.Context, name string, o *ReportOptions) (recipe, error) {
	report, err := s.Get(ctx, name)
	if err != nil {
		return recipe{}, err
	}
	r, b := s.reader(tenantOf(name)), builtIns[resource.Last(name)]
	if report.Definition != nil {
		if b, err = savedRecipe(*report.Definition, r.Now); err != nil {
			return b, err
		}
	}
	if err := authorizeAll(ctx, r.Tenant, b.permissions...); err != nil {
		return b, err
	}
	for i, given := range o.Channels {
		channel := channelName(r.Tenant, given)
		if err := rest.Authorize(ctx, PermissionSend, channel); err != nil {
			return b, err
		}
		if err := s.Notifier.CheckTakesReports(ctx, channel, r.Tenant); err != nil {
			return b, err
		}
		o.Channels[i] = channel
	}
	o.Format = cmp.Or(strings.ToLower(o.Format), b.formats()[0])
	return b, b.check(ctx, r, *o)
}

func channelName(tenant, given string) string {
	switch parts := strings.Split(given, "/"); {
	case len(parts) == 1:
		return resource.Tenant(tenant) + "/channels/" + given
	case len(parts) == 2 && parts[0] == "system":
		return "system/channels/" + parts[1]
	}
	return given
}

// checkpoint lets a resumed job skip the file that it wrote and the channels that it served.
type checkpoint struct {
	File *ReportFile
	Sent []string
}

func (s *Reports) run(ctx context.Context, run *jobs.Run) (any, error) {
	var o ReportOptions
	var done checkpoint
	if err := cmp.Or(run.Params(&o), run.Resume(&done)); err != nil {
		return nil, err
	}
	b, err := s.prepare(ctx, run.Target, &o)
	if err != nil {
		return nil, err
	}
	var data []byte
	if done.File != nil {
		// If the controller that has the file is down, the job writes it again.
		data, _ = s.load(ctx, *done.File)
	}
	if data == nil || authorizeAll(ctx, run.Tenant, done.File.Permissions...) != nil {
		run.Report(0, 0, "writing the report")
		if done.File, data, err = s.write(ctx, run, b, o); err != nil {
			return nil, err
		}
	}
	var failed error
	for _, channel := range o.Channels {
		if slices.Contains(done.Sent, channel) {
			continue
		}
		if err := run.Save(ctx, done); err != nil {
			return nil, err
		}
		run.Report(int64(len(done.Sent)), int64(len(o.Channels)), "sending through "+resource.Last(channel))
		if err := s.send(ctx, channel, *done.File, data); err != nil {
			failed = cmp.Or(failed, err)
		} else {
			done.Sent = append(done.Sent, channel)
		}
	}
	if failed != nil {
		return nil, cmp.Or(run.Save(ctx, done), failed)
	}
	return done.File, nil
}

func (s *Reports) write(ctx context.Context, run *jobs.Run, b recipe, o ReportOptions) (*ReportFile, []byte, error) {
	r := s.reader(run.Tenant)
	id := resource.Last(run.Name)
	f := &ReportFile{Name: resource.Tenant(r.Tenant) + "/reportFiles/" + id, Report: run.Target, Format: o.Format, Actor: run.Actor,
		CreateTime: r.Now, Controller: s.Controller, Permissions: slices.Clone(b.permissions)}
	parts := []string{r.Tenant, resource.Last(run.Target)}
	if resource.CheckID("profile", o.Profile) == nil {
		parts = append(parts, o.Profile)
	}
	f.FileName = strings.Join(append(parts, r.Now.Format(time.DateOnly)), "-") + "." + o.Format
	if b.proves && authorizeAll(ctx, r.Tenant, content.ReadAudit) == nil {
		r.Audit, f.Permissions = &s.Audit, append(f.Permissions, content.ReadAudit)
	}
	if b.proves && authorizeAll(ctx, r.Tenant, content.ReadInventory) == nil {
		r.Assessor, f.Permissions = s.Assessor, append(f.Permissions, content.ReadInventory)
	}
	var out boundedBuffer
	var err error
	if f.Title, err = b.render(ctx, r, o, resource.ActorName(run.Actor), &out); err != nil {
		return nil, nil, err
	}
	return f, out.data.Bytes(), s.store(ctx, run, f, out.data.Bytes())
}

// boundedBuffer refuses to grow beyond maxFile.
type boundedBuffer struct{ data bytes.Buffer }

func (b *boundedBuffer) Write(p []byte) (int, error) {
	if b.data.Len()+len(p) > maxFile {
		return 0, fault.New(fault.Exhausted, "report-too-large", "the report is larger than %d MiB", maxFile>>20).
			Do("split it into several with --filter")
	}
	return b.data.Write(p)
}

func (s *Reports) send(ctx context.Context, channel string, f ReportFile, data []byte) error {
	id, tenant := resource.Last(f.Name), tenantOf(f.Name)
	m := sender.Message{ID: id + "-" + f.SHA256[:12], Time: f.CreateTime, System: s.SystemID, Type: fileSent.Name,
		Severity: events.Info.String(), Summary: fmt.Sprintf("report %q of tenant %s", f.Title, tenant), Tenant: tenant,
		Resource: f.Name, Actor: f.Actor, Remedy: fmt.Sprintf("csm report download %s -T %s", id, tenant),
		Details: map[string]string{"file": f.FileName, "sha256": f.SHA256}}
	if len(data) <= maxAttachment {
		m.Attachment = &sender.Attachment{Name: f.FileName, MediaType: MediaTypes[f.Format], Content: data}
	} else {
		m.Details["attachment"] = fmt.Sprintf("left out, because the file is larger than %d MiB", maxAttachment>>20)
	}
	err := s.Notifier.Send(ctx, channel, m)
	for attempt := 1; err != nil && attempt < sendAttempts; attempt++ {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-s.Clock.After(sendPause):
			err = s.Notifier.Send(ctx, channel, m)
		}
	}
	e := fileSent.On(f.Name).With("channel", channel)
	if err != nil {
		err = fault.New(fault.Refused, "delivery-failed", "%s was written, but channel %s did not deliver it: %v",
			id, resource.Last(channel), err).Do("correct the channel and retry the job, or run `csm report download %s`", id)
		e = e.Failed(err)
	}
	s.Events.Record(ctx, e)
	return err
}
