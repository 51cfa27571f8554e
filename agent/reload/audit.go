package reload

import (
	"context"
	"encoding/json"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/shared/cassandra/jmx"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// auditManager exists from Cassandra 4.1 on.
const auditManager = "org.apache.cassandra.db:type=AuditLogManager"

// Auditor is a Reloader that can also make a running Cassandra log queries. That needs JMX without TLS.
type Auditor interface {
	// Audit adds and removes cassandra.QueryCategories, and returns the resulting options. It never turns the log on or off.
	Audit(ctx context.Context, add, remove []string) (cassandra.AuditOptions, error)
}

// Audit implements Auditor.
func (r instanceReloader) Audit(ctx context.Context, add, remove []string) (live cassandra.AuditOptions, err error) {
	var out Output
	if err = r.h.client.Call(ctx, request{Do: "audit", Instance: r.instance, Add: add, Remove: remove}, &out); err == nil {
		err = json.Unmarshal([]byte(out.Stdout), &live)
	}
	return live, err
}

func (c Command) audit(ctx context.Context, add, remove []string) (Output, error) {
	t, err := targetOf(c.Current().Args)
	if err != nil || c.Way == "" {
		return Output{}, fault.New(fault.Unavailable, "jmx-unknown", "the agent needs JMX without TLS, and no reload command of your own")
	}
	// Ctrl-C reaches the helper too, and the stopping agent still has to remove its categories.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), runtimeTimeout)
	defer cancel()
	conn, err := jmx.Dial(ctx, t.host, t.port, t.login)
	if err != nil {
		return Output{}, err
	}
	defer conn.Close()
	live, err := readAuditOptions(ctx, conn)
	if err != nil {
		return Output{}, err
	}
	included := live.List("included_categories")
	if wanted := changeCategories(included, add, remove); live.Unusable() == "" && !slices.Equal(wanted, included) {
		live.Filters["included_categories"] = strings.Join(wanted, ",")
		arguments := []string{cassandra.BinAuditLogger}
		for _, key := range cassandra.AuditFilters {
			arguments = append(arguments, live.Filters[key])
		}
		if err := conn.Invoke(ctx, storage, "enableAuditLog", arguments...); err != nil {
			return Output{}, err
		}
	}
	data, err := json.Marshal(live)
	return Output{Stdout: string(data)}, err
}

// changeCategories touches only the categories of queries. An empty list means all, so it neither changes nor returns one.
func changeCategories(included, add, remove []string) []string {
	wanted := slices.Clone(included)
	for _, category := range cassandra.QueryCategories {
		if slices.Contains(remove, category) {
			wanted = slices.DeleteFunc(wanted, func(c string) bool { return c == category })
		} else if slices.Contains(add, category) && !slices.Contains(wanted, category) {
			wanted = append(wanted, category)
		}
	}
	if len(included) == 0 || len(wanted) == 0 {
		return included
	}
	return wanted
}

func readAuditOptions(ctx context.Context, conn *jmx.Conn) (live cassandra.AuditOptions, err error) {
	enabled, err := conn.Attribute(ctx, storage, "AuditLogEnabled")
	if on, _ := jmx.Number(enabled); err != nil || on == 0 {
		return live, err
	}
	data, err := conn.Attribute(ctx, auditManager, "AuditLogOptionsData")
	live = cassandra.AuditOptions{Enabled: true, Logger: jmx.Entry(data, "logger"), Filters: map[string]string{}}
	for _, key := range cassandra.AuditFilters {
		live.Filters[key] = jmx.Entry(data, key)
	}
	return live, err
}
