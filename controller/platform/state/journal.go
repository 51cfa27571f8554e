package state

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"
)

// Journal derives entries from the rows that commands write, whichever command writes them. The entries commit with the command.
// They are local, so a later release can watch further tables without a gate. The journal begins when Release13 comes into force,
// because from then on no program without it can open the state.
type Journal struct {
	// Tables may belong to any module.
	Tables []string
	// Entries gets one row as it was before a command, and as it is afterwards. A row that does not exist is nil.
	Entries func(table string, before, after Row) [][]byte
}

// Row holds the values of a row by column: int64, string, []byte or nil.
type Row map[string]any

// JournalEntry is one result of Journal.Entries, with the index and the state clock of its command.
type JournalEntry struct {
	Index uint64
	Time  time.Time
	Body  []byte
}

// local_journal_start holds the index after which the journal is complete. It is empty before Release13.
const journalSchema = `
CREATE TABLE IF NOT EXISTS local_journal (seq INTEGER PRIMARY KEY, idx INTEGER NOT NULL, time INTEGER NOT NULL, body BLOB NOT NULL) STRICT;
CREATE INDEX IF NOT EXISTS local_journal_idx ON local_journal (idx);
CREATE TABLE IF NOT EXISTS local_journal_start (id INTEGER PRIMARY KEY CHECK (id = 1), idx INTEGER NOT NULL) STRICT;`

// journalWriter is the writer's part of the journal.
type journalWriter struct {
	rows rowLog
	// watched holds the tables of all journals, and entries their functions.
	watched map[string]TrackedTable
	entries map[string]func(table string, before, after Row) [][]byte
	// columns is emptied by each change of the schema.
	columns map[string][]column
}

func (s *session) openJournal(ctx context.Context, modules []Module) error {
	s.journal = journalWriter{watched: map[string]TrackedTable{}, columns: map[string][]column{},
		entries: map[string]func(string, Row, Row) [][]byte{}}
	for _, m := range modules {
		for _, table := range m.Journal.Tables {
			s.journal.watched[table], s.journal.entries[table] = TrackedTable{Table: table}, m.Journal.Entries
		}
	}

	if _, err := s.Plain.ExecContext(ctx, journalSchema); err != nil {
		return fmt.Errorf("create the journal: %w", err)
	}
	_, err := s.ExecContext(ctx, `INSERT OR IGNORE INTO local_journal_start SELECT 1, applied FROM meta, migrations WHERE number = ?`, Release13)
	return err
}

// journalTables returns the tables whose rows the next command must collect.
func (b *batch) journalTables() map[string]TrackedTable {
	if !b.head.force.has(Release13) {
		return nil
	}
	return b.w.journal.watched
}

// writeJournal stores the entries of a command that has succeeded.
func (b *batch) writeJournal(a *Apply) error {
	j := &b.w.journal
	if len(a.entering) > 0 {
		clear(j.columns)
	}
	if slices.Contains(a.entering, Release13) {
		return b.exec(`INSERT OR IGNORE INTO local_journal_start VALUES (1, ?)`, int64(a.Index))
	}
	if len(j.rows.writes) == 0 {
		return nil
	}

	for _, table := range slices.Sorted(maps.Keys(j.rows.writes)) {
		if j.columns[table] == nil {
			columns, err := readColumns(a.ctx, b.w, table)
			if err != nil {
				return err
			}
			j.columns[table] = columns
		}

		columns := j.columns[table]
		rows := netWrites(j.rows.writes[table], columns)
		for _, key := range slices.Sorted(maps.Keys(rows)) {
			for _, body := range j.entries[table](table, rowOf(columns, rows[key].before), rowOf(columns, rows[key].after)) {
				if err := b.exec(`INSERT INTO local_journal (idx, time, body) VALUES (?,?,?)`, int64(a.Index), a.Now.UnixMilli(), body); err != nil {
					return err
				}
			}
		}
	}
	return nil
}

func rowOf(columns []column, values []any) Row {
	if values == nil {
		return nil
	}

	row := make(Row, len(columns))
	for i, c := range columns[:min(len(columns), len(values))] {
		row[c.name] = values[i]
	}
	return row
}

// JournalStart returns the index after which the journal is complete. isKept is false before Release13.
func JournalStart(ctx context.Context, q Querier) (index uint64, isKept bool, err error) {
	isKept, err = Found(q.QueryRowContext(ctx, `SELECT idx FROM local_journal_start`).Scan(&index))
	return index, isKept, err
}

// ReadJournal returns all entries with an index in (after, through], oldest first. through is the revision of q, unless there are
// more than limit entries. The result may exceed limit, because the entries of one index stay together.
func ReadJournal(ctx context.Context, q Querier, after uint64, limit int) (entries []JournalEntry, through uint64, err error) {
	if err := q.QueryRowContext(ctx, `SELECT coalesce((SELECT idx FROM local_journal WHERE idx > ? ORDER BY idx LIMIT 1 OFFSET ?), applied)
		FROM meta`, int64(after), limit).Scan(&through); err != nil {
		return nil, 0, fmt.Errorf("read the journal: %w", err)
	}

	entries, err = Collect(ctx, q, func(row Scanner) (e JournalEntry, err error) {
		err = row.Scan(&e.Index, Millis(&e.Time), &e.Body)
		return e, err
	}, `SELECT idx, time, body FROM local_journal WHERE idx > ? AND idx <= ? ORDER BY idx, seq`, int64(after), int64(through))
	return entries, through, err
}

// TrimJournal makes the journal start after an index. It deletes only some thousand entries, because commands wait meanwhile.
func (s *Store) TrimJournal(ctx context.Context, through uint64) error {
	s.writing.Lock()
	defer s.writing.Unlock()
	if s.failed != nil {
		return s.failed
	}

	ctx, w := context.WithoutCancel(ctx), s.current.writer // an interrupt must not reach the writer
	defer s.current.lists.NoteCommit()
	if _, err := w.Plain.ExecContext(ctx, `UPDATE local_journal_start SET idx = ?1 WHERE idx < ?1`, int64(through)); err != nil {
		return fmt.Errorf("move the start of the journal: %w", err)
	}
	if _, err := w.Plain.ExecContext(ctx, `DELETE FROM local_journal WHERE seq IN
		(SELECT seq FROM local_journal WHERE idx <= ? ORDER BY idx LIMIT 5000)`, int64(through)); err != nil {
		return fmt.Errorf("trim the journal: %w", err)
	}
	return nil
}
