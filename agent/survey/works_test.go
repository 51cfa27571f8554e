package survey_test

import (
	"context"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/agent/survey"
	"github.com/cassandra-security-manager/csm/shared/cassandra/cql"
)

// cutTable is a node with one running repair. The table of this name has more rows than any limit.
type cutTable string

func (c cutTable) Query(_ context.Context, statement string, _ cql.Consistency, _ int) ([]cql.Row, bool, error) {
	if strings.HasSuffix(statement, string(c)) {
		return []cql.Row{{"status": []byte("success"), "completed": {1}}}, true, nil
	}
	if strings.HasSuffix(statement, "repairs") {
		return []cql.Row{{"completed": {0}}}, false, nil
	}
	return nil, false, nil
}

func TestACutTableDoesNotShowThatNothingRuns(t *testing.T) {
	for table, want := range map[cutTable]int{"streaming": 1, "repairs": 0} {
		works, err := survey.Works(t.Context(), table)

		if err == nil {
			t.Errorf("%s is cut: got no error, want one", table)
		}
		if len(works) != want {
			t.Errorf("%s is cut: got %v, want %d repairs", table, works, want)
		}
	}
}
