package scan

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"errors"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

// maxSpecBytes is the bound of a Spec in a command.
const maxSpecBytes = 96 << 10

// packedSpec is the stored form of a Spec whose JSON does not fit into a command.
type packedSpec struct {
	Gzip []byte `json:"gzip"`
}

func (s Spec) encode() (data []byte, err error) {
	if data, err = json.Marshal(s); err != nil || len(data) <= maxSpecBytes {
		return data, err
	}
	var b bytes.Buffer
	w := gzip.NewWriter(&b)
	_, err = w.Write(data)
	if err := errors.Join(err, w.Close()); err != nil {
		return nil, err
	}
	if data, err = json.Marshal(packedSpec{b.Bytes()}); len(data) > maxSpecBytes {
		err = fault.New(fault.Invalid, "scan-too-large", "the list of targets is too long for one scan").Do("split it into two scans")
	}
	return data, err
}

// storedSpec reads both forms that encode writes.
type storedSpec Spec

func (s *storedSpec) UnmarshalJSON(data []byte) error {
	both := struct {
		*Spec
		packedSpec
	}{Spec: (*Spec)(s)}
	if err := json.Unmarshal(data, &both); err != nil || both.Gzip == nil {
		return err
	}
	r, err := gzip.NewReader(bytes.NewReader(both.Gzip))
	if err != nil {
		return err
	}
	return json.NewDecoder(r).Decode(both.Spec)
}
