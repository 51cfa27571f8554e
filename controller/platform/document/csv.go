package document

import (
	"bytes"
	"encoding/csv"
	"errors"
	"io"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"
)

// WriteCSV writes the main table (RFC 4180). The byte order mark makes Excel read it as UTF-8.
func (d *Document) WriteCSV(w io.Writer) error {
	for _, s := range d.Sections {
		if s.Table != nil && s.Table.Main {
			return s.Table.writeCSV(w)
		}
	}
	return errors.New("the report has no main table")
}

// attachment returns the table as CSV, or nil if there is nothing to attach.
func (t *ReportTable) attachment() []byte {
	if t == nil || t.Attachment == "" || len(t.Rows) == 0 {
		return nil
	}
	var b bytes.Buffer
	_ = t.writeCSV(&b) // a buffer does not fail
	return b.Bytes()
}

func (t *ReportTable) writeCSV(w io.Writer) error {
	if _, err := io.WriteString(w, "\ufeff"); err != nil {
		return err
	}
	out := csv.NewWriter(w)
	record := make([]string, len(t.Columns))
	for i, c := range t.Columns {
		record[i] = c.Name
	}
	_ = out.Write(record) // out.Error reports it
	for _, row := range t.Rows {
		for i, cell := range row {
			record[i] = Format(cell, time.RFC3339)
			if text, ok := cell.(string); ok {
				record[i] = noFormula(visible(text))
			}
		}
		_ = out.Write(record)
	}
	out.Flush()
	return out.Error()
}

// noFormula puts an apostrophe before text that a spreadsheet would evaluate. Some also accept the full-width signs.
func noFormula(s string) string {
	first, _ := utf8.DecodeRuneInString(strings.TrimLeftFunc(s, unicode.IsSpace))
	if strings.ContainsRune("=+-@＝＋－＠", first) {
		return "'" + s
	}
	return s
}
