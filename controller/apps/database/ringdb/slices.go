package ringdb

import (
	"context"
	"errors"
	"fmt"
	"math"
	"math/big"
	"strings"
	"time"

	gocql "github.com/apache/cassandra-gocql-driver/v2"
)

// A page of a whole table asks ten token ranges for each core at once, and all its rounds share one time limit
// (RangeCommandIterator). With many tokens and a slow link, even an empty table then times out. So such a table is read in slices.

const (
	// ringParts is the number of equal parts of the ring, in which slices are measured.
	ringParts = 1 << 16
	// narrowBy is above two, because each slice that times out costs ten seconds.
	narrowBy = 4
	// maxTimeouts in a row take the whole ring to 1/1024. A replica that still gives no answer hangs.
	maxTimeouts = 5
	// quickSlice is the time below which the next slice is twice as wide.
	quickSlice = 2 * time.Second
)

// A slice is the parts of the ring from one number up to another, which it excludes.
type slice struct{ from, to int }

var wholeRing = slice{0, ringParts}

// slicer chooses slices that Cassandra can read within its time limit. Its zero value begins with the whole ring.
type slicer struct {
	next, width, timeouts int
}

func (s *slicer) isDone() bool { return s.next == ringParts }

func (s *slicer) slice() slice {
	if s.width == 0 {
		s.width = ringParts
	}
	return slice{s.next, min(s.next+s.width, ringParts)}
}

func (s *slicer) advance(took time.Duration) {
	s.next, s.timeouts = s.slice().to, 0
	if took < quickSlice {
		s.width = min(2*s.width, ringParts)
	}
}

// narrow reports whether a narrower slice is worth a try.
func (s *slicer) narrow() bool {
	if s.timeouts++; s.timeouts > maxTimeouts {
		s.timeouts = 0
		return false
	}

	s.width = max(s.width/narrowBy, 1)
	return true
}

// tokens returns the lowest and the highest token of a slice. ok is false for a partitioner whose tokens are no numbers.
func (s slice) tokens(partitioner string) (first, last *big.Int, ok bool) {
	var lowest, size *big.Int
	switch {
	case strings.HasSuffix(partitioner, ".Murmur3Partitioner"):
		lowest, size = big.NewInt(math.MinInt64), new(big.Int).Lsh(big.NewInt(1), 64)
	case strings.HasSuffix(partitioner, ".RandomPartitioner"): // it includes 2^127
		lowest, size = new(big.Int), new(big.Int).SetBit(big.NewInt(1), 127, 1)
	default:
		return nil, nil, false
	}

	at := func(part int) *big.Int {
		token := new(big.Int).Mul(size, big.NewInt(int64(part)))
		return token.Div(token, big.NewInt(ringParts)).Add(token, lowest)
	}
	last = at(s.to)
	return at(s.from), last.Sub(last, big.NewInt(1)), true
}

// tableScan reads all rows of a table of system_auth.
type tableScan struct {
	table, selectors string
	level            gocql.Consistency
	// row is called after columns are filled from a row. If it is nil, a slice can be read again after some of its rows.
	row     func()
	columns []any
}

// scanTable begins with the width at which the session last read at that level.
func (c *Conn) scanTable(ctx context.Context, level gocql.Consistency, table, selectors string, row func(), columns ...any) error {
	var s slicer
	if width, ok := c.widths.Load(level); ok {
		s.width = width.(int)
	}
	defer func() { c.widths.Store(level, s.width) }()

	for !s.isDone() {
		if err := c.scanSlice(ctx, tableScan{table, selectors, level, row, columns}, &s); err != nil {
			return err
		}
	}
	return nil
}

// scanSlice reads the next slice, or makes it narrower.
func (c *Conn) scanSlice(ctx context.Context, t tableScan, s *slicer) error {
	q, err := c.querySlice(ctx, t, s.slice())
	if err != nil {
		s.width = ringParts // a ring that cannot be divided may still answer the next time
		return err
	}

	began, hasGivenRows := time.Now(), false
	err = c.each(ctx, q.Consistency(t.level), func() {
		if t.row != nil {
			hasGivenRows = true
			t.row()
		}
	}, t.columns...)

	switch {
	case err == nil:
		s.advance(time.Since(began))
		return nil
	case !timedOut(err), !s.narrow():
		return err
	case hasGivenRows: // the caller would get them twice
		return err
	}
	return nil
}

func (c *Conn) querySlice(ctx context.Context, t tableScan, s slice) (*gocql.Query, error) {
	all := "SELECT " + t.selectors + " FROM system_auth." + t.table
	if s == wholeRing {
		return c.session.Query(all), nil
	}

	var partitioner string
	if err := c.scan(ctx, gocql.One, `SELECT partitioner FROM system.local`, func() {}, &partitioner); err != nil {
		return nil, err
	}
	first, last, ok := s.tokens(partitioner)
	if !ok {
		return nil, fmt.Errorf("system_auth.%s takes too long to read, and %s has no numeric tokens to divide it by", t.table, partitioner)
	}

	key, err := c.partitionKey(ctx, t.table)
	if err != nil {
		return nil, err
	}
	where := fmt.Sprintf(" WHERE token(%[1]s) >= ? AND token(%[1]s) <= ?", key)
	if strings.HasSuffix(partitioner, ".RandomPartitioner") {
		return c.session.Query(all+where, first, last), nil
	}
	return c.session.Query(all+where, first.Int64(), last.Int64()), nil
}

// partitionKey returns the one column that it has in each table of system_auth.
func (c *Conn) partitionKey(ctx context.Context, table string) (key string, err error) {
	var column, kind string
	q := c.session.Query(`SELECT column_name, kind FROM system_schema.columns WHERE keyspace_name = 'system_auth' AND table_name = ?`, table)
	err = c.each(ctx, q.Consistency(gocql.One), func() {
		if kind == "partition_key" {
			key = column
		}
	}, &column, &kind)
	return key, err
}

// timedOut is also true for the driver's own limit, which comes first where range_request_timeout was raised.
func timedOut(err error) bool {
	answer, isAnswer := errors.AsType[gocql.RequestError](err)
	return isAnswer && answer.Code() == gocql.ErrCodeReadTimeout || errors.Is(err, gocql.ErrTimeoutNoResponse)
}
