package archive

import (
	"bytes"
	"compress/flate"
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"time"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// A segment file is the magic and three parts. Each part is its length (uint32, big endian) and a DEFLATE stream that
// the keyring has sealed. A search reads only as far as it needs.
const magic = "CSM-SEGMENT-1\n"

type part int

const (
	// termsPart is a TermFilter.
	termsPart part = iota
	// recordsPart holds, for each record: key, unix milliseconds and length as uvarints, then Data.
	recordsPart
	// bodiesPart has the same layout with Body, for the records that have one.
	bodiesPart
	partCount
)

// aad binds a part to its place and to the catalog entry, so that it cannot pass for another one.
func (s Segment) aad(p part) string {
	return fmt.Sprintf("csm archive segment v1 %s %q %d %d %d", s.Kind, s.Tenant, s.FirstKey, s.LastKey, p)
}

// encodeSegment takes records of one kind and tenant, sorted by key. It returns the catalog entry and the file.
func encodeSegment(ctx context.Context, keys Keys, records []Record) (Segment, []byte, error) {
	first := records[0]
	s := Segment{Kind: first.Kind, Tenant: first.Tenant, FirstKey: first.Key, LastKey: records[len(records)-1].Key,
		Oldest: first.Time, Newest: first.Time, Records: len(records)}
	plain := [partCount][]byte{termsPart: newTermFilter(records)}
	for _, r := range records {
		if r.Time.Before(s.Oldest) {
			s.Oldest = r.Time
		}
		if r.Time.After(s.Newest) {
			s.Newest = r.Time
		}
		plain[recordsPart] = appendItem(plain[recordsPart], r, r.Data)
		if len(r.Body) > 0 {
			plain[bodiesPart] = appendItem(plain[bodiesPart], r, r.Body)
		}
	}
	file := []byte(magic)
	for p := range partCount {
		sealed, err := sealPart(ctx, keys, s, p, plain[p])
		if err != nil {
			return s, nil, err
		}
		if s.dek, err = keyring.DataKeyOf(sealed); err != nil {
			return s, nil, err
		}
		file = append(binary.BigEndian.AppendUint32(file, uint32(len(sealed))), sealed...)
	}
	s.ID, s.Size = IDOf(file), int64(len(file))
	return s, file, nil
}

// sealPart uses the system's key for records of a tenant whose key is already shredded, such as the event of that.
func sealPart(ctx context.Context, keys Keys, s Segment, p part, plain []byte) ([]byte, error) {
	var packed bytes.Buffer
	w, err := flate.NewWriter(&packed, flate.DefaultCompression)
	if err != nil {
		return nil, err
	}
	if _, err := w.Write(plain); err != nil {
		return nil, err
	}
	if err := w.Close(); err != nil {
		return nil, err
	}
	sealed, err := keys.SealFor(ctx, scope(s.Tenant), s.aad(p), keyring.NewSecret(packed.Bytes()))
	if fault.HasReason(err, "shredded") {
		return keys.SealFor(ctx, scope(""), s.aad(p), keyring.NewSecret(packed.Bytes()))
	}
	return sealed, err
}

func scope(tenant string) string {
	if tenant == "" {
		return "system"
	}
	return resource.Tenant(tenant)
}

// openPart reads one part of a file. Encryption authenticates it, so the rest of the file need not be read.
func openPart(ctx context.Context, keys Keys, s Segment, file io.Reader, p part) ([]byte, error) {
	sealed, err := readSealed(file, p, s.Size)
	if isUnreachable(err) {
		return nil, err
	}
	if err != nil {
		return nil, fmt.Errorf("%w (%v)", ErrDamaged, err)
	}
	packed, err := keys.Open(ctx, s.aad(p), sealed)
	if fault.HasReason(err, "unsealable") {
		return nil, ErrDamaged
	}
	if err != nil {
		return nil, err
	}
	return io.ReadAll(flate.NewReader(bytes.NewReader(packed.Reveal())))
}

func readSealed(file io.Reader, want part, fileSize int64) (sealed []byte, err error) {
	if _, err := io.CopyN(io.Discard, file, int64(len(magic))); err != nil {
		return nil, err
	}
	for range want + 1 {
		var size uint32
		if err := binary.Read(file, binary.BigEndian, &size); err != nil {
			return nil, err
		}
		if int64(size) > fileSize {
			return nil, fmt.Errorf("a part of %d bytes", size)
		}
		sealed = make([]byte, size)
		if _, err := io.ReadFull(file, sealed); err != nil {
			return nil, err
		}
	}
	return sealed, nil
}

func appendItem(b []byte, r Record, content []byte) []byte {
	for _, n := range []uint64{r.Key, uint64(r.Time.UnixMilli()), uint64(len(content))} {
		b = binary.AppendUvarint(b, n)
	}
	return append(b, content...)
}

func readItems(b []byte, take func(key uint64, at time.Time, content []byte)) error {
	for len(b) > 0 {
		var head [3]uint64
		for i := range head {
			n, width := binary.Uvarint(b)
			if width <= 0 {
				return io.ErrUnexpectedEOF
			}
			head[i], b = n, b[width:]
		}
		size := head[2]
		if size > uint64(len(b)) {
			return io.ErrUnexpectedEOF
		}
		take(head[0], state.Time(int64(head[1])), b[:size:size])
		b = b[size:]
	}
	return nil
}

func decodeRecords(s Segment, b []byte) ([]Record, error) {
	records := make([]Record, 0, s.Records)
	err := readItems(b, func(key uint64, at time.Time, data []byte) {
		records = append(records, Record{Kind: s.Kind, Tenant: s.Tenant, Key: key, Time: at, Data: data})
	})
	return records, err
}

func decodeBodies(b []byte) (map[uint64][]byte, error) {
	bodies := map[uint64][]byte{}
	return bodies, readItems(b, func(key uint64, _ time.Time, body []byte) { bodies[key] = body })
}
