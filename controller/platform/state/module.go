package state

import (
	"context"
	"database/sql"
	"fmt"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/state/sqlconn"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
)

// Module is what a domain package supplies to the state machine: its tables and its commands.
type Module struct {
	// Name is the package's name; unique.
	Name string
	// Migrations create tables. They run in order of their numbers.
	Migrations []Migration
	// Alterations change tables that may hold rows.
	Alterations []Alteration
	// Commands registers the handlers with Handle.
	Commands func(*Registry)

	// TenantData and SystemTables classify every table of the module. SystemTables hold nothing of a tenant, and are separated by spaces.
	TenantData   []TenantData
	SystemTables string
	// AccessTables are those of its tables that decide who may do what, separated by spaces. See Store.CheckAuthorized.
	AccessTables string
	// Journal is empty in most modules. Only one module may watch a table.
	Journal Journal
	// Redate holds the statements that repair rows which a wrong clock dated in the future. ?1 is the present. See Redate and Shorten.
	Redate []string
	// DeleteTenant runs in the command that deletes a tenant. It does what TenantData cannot declare: it refuses, records events, or
	// deletes rows that do not name the tenant.
	DeleteTenant func(a *Apply, tenant string) error
	// DeleteOrder sorts these functions; the module's name breaks ties. The order decides which refusal wins and how events follow each
	// other, so a released number never changes.
	DeleteOrder int
}

// Migration may only create tables and indexes. Each controller runs it when its binary first opens the file. The
// tables stay empty until the migration is in force; see HandleSince.
type Migration struct {
	// Number is unique among the migrations and alterations of all modules. It never changes.
	Number int
	SQL    string
	// Opens describes what administrators can do once the migration is in force. It is empty if the migration only
	// supports another one.
	Opens string
}

// Registry holds the handler of each kind of command.
type Registry struct {
	handlers map[string]handler
	// deciders has the kinds of command that the leader decides.
	deciders map[string]decider
	// since is the migration or alteration that must be in force before a command may be proposed.
	since map[string]int
	// rules says how each kind of command is audited, and tracked which tables give values before and after.
	rules       map[string]*auditRule
	tracked     map[string]TrackedTable
	completions []Completion
	// grouped holds the kinds of command that may be part of a group.
	grouped map[string]bool

	creationChecks []CreationCheck
	// modules are in the order in which they delete a tenant's data.
	modules []Module
}

type handler func(a *Apply, command []byte) (proto.Message, error)

// Handle registers the handler of command C. A handler must be deterministic: it uses no clock, randomness, network or
// file, so that it gives the same result on every controller. If it refuses with a fault, its writes are rolled back,
// the refusal is audited, and the proposer gets the fault.
func Handle[C proto.Message, R proto.Message](r *Registry, fn func(a *Apply, command C) (R, error)) {
	var zero C
	kind := string(zero.ProtoReflect().Descriptor().FullName())
	if _, double := r.handlers[kind]; double {
		panic(fmt.Sprintf("state: two handlers for %s", kind))
	}
	if r.handlers == nil {
		r.handlers = map[string]handler{}
	}
	r.handlers[kind] = func(a *Apply, b []byte) (proto.Message, error) {
		c, err := decode[C](b)
		if err != nil {
			return nil, err
		}
		reply, err := fn(a, c)
		a.command, a.reply = c, reply
		return reply, err
	}
}

// HandleSince is like Handle for a command that the previous release lacks. Such a command would stop an older
// controller, so the leader refuses it until the given migration or alteration is in force. By then every member
// supports it.
func HandleSince[C proto.Message, R proto.Message](r *Registry, number int, fn func(a *Apply, command C) (R, error)) {
	var zero C
	Handle(r, fn)
	r.RefuseUntil(number, zero)
}

// RefuseUntil adds the gate of HandleSince to a command with another kind of handler.
func (r *Registry) RefuseUntil(number int, command proto.Message) {
	if r.since == nil {
		r.since = map[string]int{}
	}
	r.since[Kind(command)] = number
}

// Apply is what a handler works with: one command inside the transaction of its batch.
type Apply struct {
	// Index is the raft index of the entry: the revision of whatever the command writes.
	Index uint64
	// Part is the command's position in its group, or 0 if it has the entry to itself. See AllowGroups.
	Part int
	// Now is the state clock: the leader's time. It goes back only in a step; see Gap. Stored as unix milliseconds.
	Now time.Time
	// Envelope holds the command's actor, reason and tenant.
	Envelope *clusterv1.Envelope

	ctx     context.Context
	q       querier
	memory  *memory
	touched []Change
	// command and reply are those of the handler. The next four fields are what the handler asked of the audit log.
	command, reply proto.Message
	events, also   []events.Event
	routine        bool
	keepTime       bool
	head           *head
	registry       *Registry
	// earlierEvents counts the events of earlier commands in the same group.
	earlierEvents int
	// force is the current schema. entering is what this command adds to it.
	force    force
	entering []int
}

type querier interface {
	ExecContext(context.Context, string, ...any) (sql.Result, error)
	QueryContext(context.Context, string, ...any) (*sql.Rows, error)
	QueryRowContext(context.Context, string, ...any) *sql.Row
}

// Querier is a read transaction.
type Querier = sqlconn.Querier

// Exec runs a statement.
func (a *Apply) Exec(query string, args ...any) (sql.Result, error) {
	return a.q.ExecContext(a.ctx, query, args...)
}

// Query runs a query; its order must be fixed by ORDER BY.
func (a *Apply) Query(query string, args ...any) (*sql.Rows, error) {
	return a.q.QueryContext(a.ctx, query, args...)
}

// QueryRow runs a query for one row.
func (a *Apply) QueryRow(query string, args ...any) *sql.Row {
	return a.q.QueryRowContext(a.ctx, query, args...)
}

// Context returns the context to use with Querier, so that a handler can share query functions with readers.
func (a *Apply) Context() context.Context { return a.ctx }

// Querier returns the transaction as a Querier.
func (a *Apply) Querier() Querier { return a.q }

// Verb says what happened to a resource.
type Verb string

// Verbs of a change, as REST watches show them.
const (
	Created Verb = "ADDED"
	Updated Verb = "MODIFIED"
	Deleted Verb = "DELETED"
	// Signalled wakes waiters but is neither audited as a change nor shown by watches.
	Signalled Verb = ""
)

// Change is one resource touched by a command.
type Change struct {
	Resource string
	Verb     Verb
	Revision uint64
}

// Touch records that a resource, given by its full name (see shared/resource), has changed. The change is audited with
// the command and appears in watches at revision Index. After commit it wakes every Watch on that name or on a prefix
// of it that ends in a slash.
func (a *Apply) Touch(verb Verb, resource string) {
	a.touched = append(a.touched, Change{Resource: resource, Verb: verb, Revision: a.Index})
}

// Proposal asks for a command to be applied.
type Proposal struct {
	// Command is a message with a registered handler.
	Command proto.Message
	// Actor is the SPIFFE ID or name of the caller. Required.
	Actor string
	// ID makes retries safe: a repeated ID returns the recorded outcome. A random ID is used if it is empty.
	ID string
	// Request is the SHA-256 of the request if ID derives from an idempotency key. The outcome is then kept 24 hours.
	Request []byte
	// Tenant, Zone, CorrelationID and Reason go into the envelope as they are.
	Tenant, Zone, CorrelationID, Reason string
	// Sealed is an encrypted payload for the command's audit events; see events.Event.Sealed.
	Sealed []byte
	// Source is the caller's IP address, and Resource is what its request named. rest.Log sets both for the audit event.
	Source, Resource string
	// Precondition, if not nil, gets the command refused with Changed if its resource was touched after its revision.
	Precondition *clusterv1.Precondition
	// AuthorizedAt, if not 0, is the index of the state on which the caller was authorised. The command is refused with
	// AccessOutdated if access has changed since. rest.Log sets it.
	AuthorizedAt uint64
	// Level is the caller's level; see package restriction. rest.Log sets it.
	Level *clusterv1.RestrictionLevel
	// Timeout sets the deadline. The default is 5 s and the maximum is 10 min.
	Timeout time.Duration
	// Whole means that the caller needs only the reply. Propose may then return before the effect is readable on this
	// controller, so local readers must call consensus.Node.CatchUp first.
	Whole bool
	// ReasonIsDefault lets a reason that the caller of a request gave replace Reason.
	ReasonIsDefault bool
}

// Result is the result of an applied command.
type Result struct {
	// Reply is the handler's answer, of the type it returned.
	Reply proto.Message
	// Index is the entry that ran the command. Time is the state clock at that entry.
	Index uint64
	Time  time.Time
	// Repeated is set when the command had run before under the same id.
	Repeated bool
}

// Log is the only write path. consensus.Node implements it, and statetest.New gives a single voter without a network.
//
// Unavailable means that nothing was applied. Unknown means that the caller should retry with the same ID. Any other
// fault comes from Apply and is final. When Propose returns, the effect is readable on the same controller, unless
// Proposal.Whole is set. In an OnlyTry context nothing is applied, and Propose returns ErrTried or the fault.
type Log interface {
	Propose(ctx context.Context, p Proposal) (Result, error)
}

// Reply proposes a command and returns its typed reply.
func Reply[R proto.Message](ctx context.Context, l Log, p Proposal) (R, error) {
	var zero R
	res, err := l.Propose(ctx, p)
	if err != nil {
		return zero, err
	}
	r, ok := res.Reply.(R)
	if !ok {
		return zero, fmt.Errorf("state: %T answered with %T", p.Command, res.Reply)
	}
	return r, nil
}

// CreationCheck judges a resource that a command has just created, given by its full name. It runs inside the command's
// transaction, after the handler. An error refuses the command. The rules of Handle apply.
type CreationCheck func(a *Apply, name string) error

// OnCreate adds a check for the resources that the commands of all modules create.
func (r *Registry) OnCreate(check CreationCheck) { r.creationChecks = append(r.creationChecks, check) }

func (r *Registry) checkCreated(a *Apply) error {
	for _, c := range a.touched {
		if c.Verb != Created {
			continue
		}
		for _, check := range r.creationChecks {
			if err := check(a, c.Resource); err != nil {
				return err
			}
		}
	}
	return nil
}
