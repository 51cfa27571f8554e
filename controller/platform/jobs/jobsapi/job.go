package jobsapi

import (
	"encoding/json"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/jobs"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Job is long work that continues on another controller if its own fails.
type Job struct {
	Name     string `json:"name" example:"system/jobs/backup-1842"`
	UID      string `json:"uid" example:"backup-1842"`
	ETag     string `json:"etag" example:"\"1850\""`
	Revision uint64 `json:"revision" example:"1850" doc:"raft index of the last change"`

	Kind   string `json:"kind" example:"backup"`
	Title  string `json:"title" example:"Back up the state" doc:"what the job does"`
	Target string `json:"target" example:"system/backups" doc:"the resource or collection that the job works on"`

	State      string      `json:"state" enum:"queued,running,succeeded,failed,cancelled" example:"running"`
	Cancelling bool        `json:"cancelling,omitempty" doc:"the job was asked to stop and has not stopped yet"`
	Progress   JobProgress `json:"progress"`
	Controller string      `json:"controller,omitempty" example:"csm1" doc:"the controller that runs the job, or ran it last"`
	Attempts   int         `json:"attempts" example:"1" doc:"how often the job was started, resumed or retried"`

	Result map[string]any `json:"result,omitempty" doc:"set in state succeeded; its fields depend on the kind"`
	Error  *JobError      `json:"error,omitempty" doc:"set in state failed"`

	Actor      string    `json:"actor" example:"user:ada" doc:"who started or last retried the job; it runs with their rights"`
	Reason     string    `json:"reason,omitempty" example:"before the upgrade"`
	CreateTime time.Time `json:"createTime"`
	UpdateTime time.Time `json:"updateTime"`
	EndTime    time.Time `json:"endTime,omitzero"`
}

// JobProgress is how far a job is.
type JobProgress struct {
	Done  int64  `json:"done" example:"40" doc:"units of work that are done"`
	Total int64  `json:"total" example:"100" doc:"units of work in all; 0 if unknown"`
	Step  string `json:"step,omitempty" example:"writing the backup" doc:"what the job is doing"`
}

// JobError says why a job failed.
type JobError struct {
	Code    string `json:"code" example:"unavailable"`
	Reason  string `json:"reason" example:"backup-disk-full" doc:"stable word for programs"`
	Message string `json:"message" example:"the backup does not fit into /var/backups/csm"`
	Remedy  string `json:"remedy,omitempty" example:"free some space there" doc:"what to do next"`
}

// JobOf returns the REST form of a job, for routes that answer with the job that they started.
func JobOf(j jobs.Job) Job {
	v := Job{Name: j.Name, UID: resource.Last(j.Name), ETag: rest.Etag(j.Revision), Revision: j.Revision, Kind: j.Kind,
		Title: j.Title, Target: j.Target, State: string(j.State), Cancelling: j.Cancelling, Progress: JobProgress(j.Progress),
		Controller: j.Controller, Attempts: j.Attempts, Actor: j.Actor, Reason: j.Reason,
		CreateTime: j.CreateTime, UpdateTime: j.UpdateTime, EndTime: j.EndTime}
	if len(j.Result) > 0 && json.Unmarshal(j.Result, &v.Result) != nil {
		v.Result = map[string]any{"value": j.Result}
	}
	if f := j.Fault; f != nil {
		v.Error = &JobError{Code: f.Code.String(), Reason: f.Reason, Message: f.Message, Remedy: f.Remedy}
	}
	return v
}

// One returns the response for a single job.
func One(j jobs.Job, err error) (*rest.One[Job], error) {
	v := JobOf(j)
	return &rest.One[Job]{ETag: v.ETag, Body: v}, err
}
