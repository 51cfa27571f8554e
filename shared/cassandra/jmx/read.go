package jmx

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
)

// Limits on one answer. A ring of a thousand nodes with 256 tokens each takes about seven megabytes.
const (
	maxAnswer = 16 << 20
	maxDepth  = 64
)

// Object is a deserialized Java object.
type Object struct {
	Class string
	// Fields holds the fields of the class and its superclasses. Data holds the byte blocks and objects that their
	// writeObject methods added.
	Fields map[string]any
	Data   []any
}

// class is a class description.
type class struct {
	name   string
	flags  byte
	fields []field
	super  *class
}

type field struct {
	kind byte
	name string
}

// reader reads one stream of serialized objects. The first error ends it.
type reader struct {
	r       *bufio.Reader
	err     error
	handles []any
	depth   int
}

func newReader(r io.Reader) *reader {
	return &reader{r: bufio.NewReader(io.LimitReader(r, maxAnswer))}
}

var errForm = errors.New("this form of a Java object is not known")

func (r *reader) fail(err error) {
	if r.err == nil {
		r.err = err
	}
}

func (r *reader) bytes(n int) []byte {
	if r.err != nil {
		return make([]byte, min(n, 8))
	}
	b := make([]byte, 0, min(n, 64<<10))
	for len(b) < n && r.err == nil {
		part := make([]byte, min(n-len(b), 64<<10))
		_, err := io.ReadFull(r.r, part)
		if err != nil {
			r.fail(err)
		}
		b = append(b, part...)
	}
	return b
}

func (r *reader) byte() byte     { return r.bytes(1)[0] }
func (r *reader) short() uint16  { return binary.BigEndian.Uint16(r.bytes(2)) }
func (r *reader) int() int32     { return int32(binary.BigEndian.Uint32(r.bytes(4))) }
func (r *reader) long() int64    { return int64(binary.BigEndian.Uint64(r.bytes(8))) }
func (r *reader) string() string { return string(r.bytes(int(r.short()))) }

// reply reads a return message after its first byte: the kind, then a value or an exception. A void method has no
// value.
func (r *reader) reply() (kind byte, value any) {
	if string(r.bytes(4)) != string(streamHeader) {
		r.fail(errForm)
	}
	if block := r.byte(); r.err == nil && block != tcBlockData || r.byte() != 15 {
		r.fail(errForm)
	}
	kind = r.byte()
	r.bytes(14) // the call's ID, for distributed garbage collection
	if r.err != nil {
		return 0, nil
	}
	if _, err := r.r.Peek(1); errors.Is(err, io.EOF) {
		return kind, nil
	}
	return kind, r.value()
}

func (r *reader) keep(v any) int {
	r.handles = append(r.handles, v)
	return len(r.handles) - 1
}

// firstHandle is the first object handle of a stream.
const firstHandle = 0x7e0000

func (r *reader) reference() any {
	if n := int(r.int()) - firstHandle; n >= 0 && n < len(r.handles) {
		return r.handles[n]
	}
	r.fail(errForm)
	return nil
}

// value reads one element: nil, a string, an *Object, a []any, a *class, a []byte for a block, or end.
func (r *reader) value() any {
	if r.depth++; r.depth > maxDepth {
		r.fail(errForm)
	}
	defer func() { r.depth-- }()
	if r.err != nil {
		return nil
	}
	switch code := r.byte(); code {
	case tcNull:
		return nil
	case tcReference:
		return r.reference()
	case tcString:
		return r.kept(r.string())
	case tcLongString:
		n := r.long()
		if n < 0 || n > maxAnswer {
			r.fail(errForm)
			return nil
		}
		return r.kept(string(r.bytes(int(n))))
	case tcObject:
		return r.object()
	case tcArray:
		return r.array()
	case tcEnum:
		r.description()
		at := r.keep(nil)
		v := r.value()
		r.handles[at] = v
		return v
	case tcClass:
		return r.kept(r.description())
	case tcClassDesc, tcProxyClassDesc:
		return r.described(code)
	case tcBlockData:
		return r.bytes(int(r.byte()))
	case tcBlockDataLong:
		n := r.int()
		if n < 0 {
			r.fail(errForm)
			return nil
		}
		return r.bytes(int(n))
	case tcEndBlockData:
		return end{}
	default:
		r.fail(fmt.Errorf("%w: %#x", errForm, code))
		return nil
	}
}

// end marks the end of the data from a writeObject method.
type end struct{}

func (r *reader) kept(v any) any {
	r.keep(v)
	return v
}

// description reads a class description or a reference to one. It returns nil for null.
func (r *reader) description() *class {
	c, _ := r.value().(*class)
	return c
}

func (r *reader) described(code byte) *class {
	c := &class{flags: scSerializable}
	if code == tcProxyClassDesc {
		r.keep(c)
		for n := r.int(); n > 0 && r.err == nil; n-- {
			c.name += r.string() + ";"
		}
	} else {
		c.name = r.string()
		r.long() // its version
		r.keep(c)
		c.flags = r.byte()
		for n := r.short(); n > 0 && r.err == nil; n-- {
			f := field{r.byte(), r.string()}
			if f.kind == 'L' || f.kind == '[' {
				r.value() // its type
			}
			c.fields = append(c.fields, f)
		}
	}
	r.rest()
	c.super = r.description()
	return c
}

// rest reads the data from a writeObject method, up to its end marker.
func (r *reader) rest() (out []any) {
	for r.err == nil {
		v := r.value()
		if _, over := v.(end); over {
			return out
		}
		out = append(out, v)
	}
	return out
}

func (r *reader) object() any {
	c := r.description()
	if c == nil {
		r.fail(errForm)
		return nil
	}
	o := &Object{Class: c.name, Fields: map[string]any{}}
	r.keep(o)
	var line []*class
	for x := c; x != nil; x = x.super {
		line = append([]*class{x}, line...)
	}
	for _, x := range line {
		switch {
		case x.flags&scSerializable != 0:
			for _, f := range x.fields {
				o.Fields[f.name] = r.element(f.kind)
			}
			if x.flags&scWriteMethod != 0 {
				o.Data = append(o.Data, r.rest()...)
			}
		case x.flags&scExternalizable != 0 && x.flags&scBlockData != 0:
			o.Data = append(o.Data, r.rest()...)
		default:
			r.fail(errForm)
		}
	}
	return o
}

func (r *reader) array() any {
	c := r.description()
	if c == nil || len(c.name) < 2 {
		r.fail(errForm)
		return nil
	}
	at := r.keep(nil)
	n := r.int()
	if n < 0 || n > maxAnswer {
		r.fail(errForm)
	}
	var out []any
	for ; n > 0 && r.err == nil; n-- {
		out = append(out, r.element(c.name[1]))
	}
	r.handles[at] = out
	return out
}

// element reads a field or array element of the given type code.
func (r *reader) element(kind byte) any {
	switch kind {
	case 'B', 'Z':
		return int64(int8(r.byte()))
	case 'C', 'S':
		return int64(int16(r.short()))
	case 'I', 'F':
		return int64(r.int())
	case 'J', 'D':
		return r.long()
	case 'L', '[':
		return r.value()
	}
	r.fail(errForm)
	return nil
}
