package cql_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/shared/cassandra/cql"
	"github.com/cassandra-security-manager/csm/shared/cassandra/cql/cqltest"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

const password = "org.apache.cassandra.auth.PasswordAuthenticator"

func open(t *testing.T, s *cqltest.Server, user, pass string) (*cql.Conn, error) {
	t.Helper()
	if s.Answer == nil {
		s.Answer = func(string, uint16) cqltest.Answer { return cqltest.Answer{} }
	}
	s.Start(t)
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	t.Cleanup(cancel)
	c, err := cql.Open(ctx, cql.Options{Address: s.Address(), Username: user, Password: []byte(pass)})
	if err == nil {
		t.Cleanup(c.Close)
	}
	return c, err
}

func TestTheLoginIsSaidOnceAndOnlyToWhoAsks(t *testing.T) {
	s := &cqltest.Server{Authenticator: password, User: "csm", Password: "right"}
	c, err := open(t, s, "csm", "right")
	if err != nil || c.Authenticator != password || s.Logins() != 1 || s.Startup()["DRIVER_NAME"] != cql.DriverName {
		t.Errorf("%v %v", err, s.Startup())
	}
	s = &cqltest.Server{Authenticator: password, User: "csm", Password: "right"}
	if _, err := open(t, s, "csm", "wrong"); !fault.HasReason(err, "cql-login-refused") || s.Logins() != 1 {
		t.Errorf("a wrong password: %v after %d logins", err, s.Logins())
	}
	s = &cqltest.Server{Authenticator: password}
	if _, err := open(t, s, "", ""); !fault.HasReason(err, "cql-no-login") || s.Logins() != 0 {
		t.Errorf("no user: %v, %d logins", err, s.Logins())
	}
	s = &cqltest.Server{}
	if _, err := open(t, s, "csm", "right"); err != nil || s.Logins() != 0 {
		t.Errorf("a node that asks no controller: %v, %d logins", err, s.Logins())
	}
}

var oneColumn = []cqltest.Column{{Name: "n", Type: cqltest.Int}}

func numbers(n int) (rows [][][]byte) {
	for i := range n {
		rows = append(rows, [][]byte{cqltest.Number(i)})
	}
	return rows
}

func TestPagesAreReadUpToTheLimit(t *testing.T) {
	s := &cqltest.Server{PageSize: 3, Answer: func(string, uint16) cqltest.Answer {
		return cqltest.Answer{Columns: oneColumn, Rows: numbers(10)}
	}}
	c, err := open(t, s, "", "")
	if err != nil {
		t.Fatal(err)
	}
	rows, more, err := c.Query(t.Context(), "SELECT", cql.One, 100)
	if err != nil || more || len(rows) != 10 || rows[9].Int("n") != 9 {
		t.Errorf("%d rows, more %v, %v", len(rows), more, err)
	}
	rows, more, err = c.Query(t.Context(), "SELECT", cql.One, 4)
	if err != nil || !more || len(rows) != 4 {
		t.Errorf("%d rows of a limit of 4, more %v, %v", len(rows), more, err)
	}
}

func TestValuesOfEachType(t *testing.T) {
	uuid := []byte("0123456789abcdef")
	udt := append([]byte{0, 0x30, 0, 1, 'k', 0, 1, 'u', 0, 1, 0, 1, 'f'}, cqltest.TextMap...)
	tuple := []byte{0, 0x31, 0, 2, 0, 9, 0, 0x20, 0, 9}
	s := &cqltest.Server{Answer: func(string, uint16) cqltest.Answer {
		return cqltest.Answer{Columns: []cqltest.Column{{Name: "udt", Type: udt}, {Name: "tuple", Type: tuple},
			{Name: "custom", Type: []byte{0, 0, 0, 1, 'x'}}, {Name: "t", Type: cqltest.Varchar},
			{Name: "b", Type: cqltest.Boolean}, {Name: "i", Type: cqltest.Int},
			{Name: "a", Type: cqltest.Inet}, {Name: "u", Type: cqltest.UUID}, {Name: "s", Type: cqltest.TextSet},
			{Name: "m", Type: cqltest.TextMap}, {Name: "null", Type: cqltest.Varchar}},
			Rows: [][][]byte{{{1}, {2}, {3}, []byte("text"), {1}, cqltest.Number(-7), {10, 0, 0, 1}, uuid,
				cqltest.Texts("a", "b"), cqltest.Pairs("k", "v"), nil}}}
	}}
	c, err := open(t, s, "", "")
	if err != nil {
		t.Fatal(err)
	}
	rows, _, err := c.Query(t.Context(), "SELECT", cql.One, 10)
	if err != nil || len(rows) != 1 {
		t.Fatal(rows, err)
	}
	r := rows[0]
	if r.Text("t") != "text" || !r.Bool("b") || r.Int("i") != -7 || r.Address("a").String() != "10.0.0.1" ||
		string(r.UUID("u")) != string(uuid) ||
		fmt.Sprint(r.Texts("s")) != "[a b]" || r.Map("m")["k"] != "v" || r.Text("null") != "" || r.Address("null").IsValid() ||
		r.UUID("t") != nil {
		t.Errorf("%v", r)
	}
}

func TestAnErrorOfCassandraLeavesTheConnectionGood(t *testing.T) {
	s := &cqltest.Server{Answer: func(q string, level uint16) cqltest.Answer {
		switch q {
		case "unavailable":
			return cqltest.Answer{Code: 0x1000, Message: "Cannot achieve consistency level QUORUM"}
		case "late":
			return cqltest.Answer{Late: 300 * time.Millisecond, Columns: oneColumn, Rows: numbers(1)}
		case "denied":
			return cqltest.Answer{Code: 0x2100, Message: "User has no SELECT permission"}
		}
		return cqltest.Answer{Columns: oneColumn, Rows: numbers(2)}
	}}
	c, err := open(t, s, "", "")
	if err != nil {
		t.Fatal(err)
	}
	if _, _, err := c.Query(t.Context(), "unavailable", cql.Quorum, 1); !cql.Answered(err) ||
		err.Error() != "unavailable: Cannot achieve consistency level QUORUM" {
		t.Errorf("%v", err)
	}
	if _, _, err := c.Query(t.Context(), "denied", cql.Quorum, 1); !cql.NotGranted(err) {
		t.Errorf("%v", err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
	defer cancel()
	if _, _, err := c.Query(ctx, "late", cql.Quorum, 1); !errors.Is(err, cql.ErrLate) {
		t.Errorf("a late answer: %v", err)
	}
	rows, _, err := c.Query(t.Context(), "SELECT", cql.Quorum, 5)
	if err != nil || len(rows) != 2 {
		t.Errorf("after all that: %d rows, %v", len(rows), err)
	}
}

func TestNonsenseIsRefusedAndNeverWaitedForWithoutEnd(t *testing.T) {
	huge := []byte{0x84, 0, 0, 2, 0x08, 0x7f, 0xff, 0xff, 0xff}
	for name, raw := range map[string][]byte{
		"a huge answer": huge,
		"a request":     {0x04, 0, 0, 2, 0x08, 0, 0, 0, 0},
		"compressed":    {0x84, 1, 0, 2, 0x08, 0, 0, 0, 0},
		"cut":           {0x84, 0, 0, 2, 0x08, 0, 0, 0, 9, 0},
		"no rows":       {0x84, 0, 0, 2, 0x08, 0, 0, 0, 4, 0, 0, 0, 1},
		"rows without end": {0x84, 0, 0, 2, 0x08, 0, 0, 0, 20, 0, 0, 0, 2, 0, 0, 0, 1, 0, 0, 0, 0, 0, 0, 0, 0, 0x7f,
			0xff, 0xff, 0xff},
		"columns without end":    {0x84, 0, 0, 2, 0x08, 0, 0, 0, 12, 0, 0, 0, 2, 0, 0, 0, 1, 0x7f, 0xff, 0xff, 0xff},
		"an error that ends":     {0x84, 0, 0, 2, 0x00, 0, 0, 0, 2, 0, 0},
		"closed without a word":  {},
		"something else at once": []byte("HTTP/1.1 400 Bad Request\r\n\r\n"),
	} {
		t.Run(name, func(t *testing.T) {
			s := &cqltest.Server{Answer: func(string, uint16) cqltest.Answer { return cqltest.Answer{Raw: raw} }}
			c, err := open(t, s, "", "")
			if err != nil {
				t.Fatal(err)
			}
			if rows, _, err := c.Query(t.Context(), "SELECT", cql.One, 10); err == nil && len(rows) > 0 {
				t.Errorf("%d rows of it", len(rows))
			}
		})
	}
}

func FuzzRows(f *testing.F) {
	f.Add([]byte{0, 0, 0, 2, 0, 0, 0, 1, 0, 0, 0, 1, 0, 1, 'k', 0, 1, 't', 0, 1, 'n', 0, 9, 0, 0, 0, 1, 0, 0, 0, 4, 0, 0, 0, 7})
	f.Fuzz(func(t *testing.T, b []byte) { cql.ParseRows(b) })
}

func TestAPortThatRefusesThisVersionHasAcceptedTheConnection(t *testing.T) {
	for code, accepted := range map[byte]bool{0x0A: true, 0x00: false} {
		ours, theirs := net.Pipe()
		go func() {
			defer theirs.Close()
			io.ReadFull(theirs, make([]byte, 9)) // OPTIONS has no body
			text := "Rejecting Protocol Version 4/v4 < 5/v5."
			theirs.Write(append([]byte{0x85, 0, 0, 0, 0, 0, 0, 0, byte(6 + len(text)), 0, 0, 0, code, 0, byte(len(text))}, text...))
		}()
		if said, err := cql.Ask(ours); (err == nil) != accepted || accepted && said == "" {
			t.Errorf("error %#x: %q %v", code, said, err)
		}
		ours.Close()
	}
}

func TestAGuardrailOnPagesIsViolatedOnlyOnce(t *testing.T) {
	s := &cqltest.Server{MaxPage: 5, Answer: func(string, uint16) cqltest.Answer {
		return cqltest.Answer{Columns: oneColumn, Rows: numbers(30)}
	}}
	c, err := open(t, s, "", "")
	if err != nil {
		t.Fatal(err)
	}

	for range 2 {
		if rows, more, err := c.Query(t.Context(), "SELECT n FROM t", cql.One, 20); len(rows) != 20 || !more {
			t.Errorf("got %d rows, more: %t, error %v; want 20 and more", len(rows), more, err)
		}
	}
	if got := len(s.Asked()); got != 3 {
		t.Errorf("got %d queries, want 3", got)
	}
}

func TestLargePagesEndAQueryBeforeItsLimitOfRows(t *testing.T) {
	large := slices.Repeat([][][]byte{{make([]byte, 1<<20)}}, 100)
	c, err := open(t, &cqltest.Server{PageSize: 1, Answer: func(string, uint16) cqltest.Answer {
		return cqltest.Answer{Columns: oneColumn, Rows: large}
	}}, "", "")
	if err != nil {
		t.Fatal(err)
	}

	if _, _, err := c.Query(t.Context(), "SELECT", cql.One, 1000); !errors.Is(err, cql.ErrTooLarge) {
		t.Errorf("got %v, want %v", err, cql.ErrTooLarge)
	}
}

func TestUnreadableRolesAreNoRefusal(t *testing.T) {
	s := &cqltest.Server{Authenticator: password, Refusal: "Unable to perform authentication: Operation timed out"}
	if _, err := open(t, s, "csm", "right"); !fault.HasReason(err, "cql-failed") {
		t.Errorf("login: got %v, want the reason cql-failed", err)
	}

	c, err := open(t, &cqltest.Server{Answer: func(string, uint16) cqltest.Answer {
		return cqltest.Answer{Code: 0x2100, Message: "Unable to perform authorization of permissions: Operation timed out"}
	}}, "", "")
	if err != nil {
		t.Fatal(err)
	}
	if _, _, err := c.Query(t.Context(), "SELECT role FROM system_auth.roles", cql.One, 1); !cql.Answered(err) || cql.NotGranted(err) {
		t.Errorf("query: got %v, want an answer that is no missing permission", err)
	}
}
