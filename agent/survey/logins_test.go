package survey_test

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"

	"github.com/google/go-cmp/cmp"

	"github.com/cassandra-security-manager/csm/agent/survey"
	"github.com/cassandra-security-manager/csm/shared/cassandra/cql"
	"github.com/cassandra-security-manager/csm/shared/cassandra/cql/cqltest"
)

// lists answers with one list after the other, and repeats the last.
type lists [][]cql.Row

func (l *lists) Query(context.Context, string, cql.Consistency, int) ([]cql.Row, bool, error) {
	rows := (*l)[0]
	if len(*l) > 1 {
		*l = (*l)[1:]
	}
	return append([]cql.Row(nil), rows...), false, nil
}

func connection(port int, user string) cql.Row {
	r := client(1, user, "java", "TLSv1.3")
	r["port"], r["connection_stage"] = cqltest.Number(port), []byte("ready")
	if user == "" {
		r["connection_stage"] = []byte("authenticating")
	}
	return r
}

func TestAClientInTheMiddleOfItsLoginIsListedWithItsRole(t *testing.T) {
	for name, c := range map[string]struct {
		lists lists
		want  []string
	}{
		"it logs in":           {lists{{connection(1, "")}, {connection(1, "")}, {connection(1, "job")}}, []string{"1 as job"}},
		"another has left":     {lists{{connection(1, ""), connection(2, "job")}, {connection(1, "job")}}, []string{"2 as job"}},
		"it leaves unknown":    {lists{{connection(1, "")}, {connection(2, "app")}}, []string{"1 as "}},
		"its login never ends": {lists{{connection(1, "")}}, []string{"1 as "}},
	} {
		synctest.Test(t, func(t *testing.T) {
			facts, err := survey.Clients(t.Context(), &c.lists, nil)
			if err != nil {
				t.Fatalf("%s: %v", name, err)
			}

			var got []string
			for _, seen := range facts.Seen {
				got = append(got, fmt.Sprintf("%d as %s", seen.Connections, seen.User))
			}
			if diff := cmp.Diff(c.want, got); diff != "" {
				t.Errorf("%s (-want +got):\n%s", name, diff)
			}
		})
	}
}
