package jmx

import (
	"encoding/binary"
	"fmt"
	"slices"
	"strings"
)

// remoteOf extracts the port and object ID from a stub. A stub is a java.rmi.server.RemoteObject, which serializes its
// reference type, host, port and object ID (see "Serialized Form" in the Java documentation).
func remoteOf(v any) (out remote, err error) {
	o, _ := v.(*Object)
	if o == nil {
		return out, unknown(nil, "JMX gave no stub")
	}
	if h, ok := o.Fields["h"].(*Object); ok { // the stub is a proxy, and its handler the remote object
		o = h
	}
	if len(o.Data) == 0 {
		return out, unknown(nil, "the stub of JMX says nothing of its place")
	}
	b, _ := o.Data[0].([]byte)
	kind, b := cutUTF(b)
	switch id := idAfterTLSFactory(o); {
	case kind == "UnicastRef2" && len(b) > 0 && (b[0] == 0 || id != nil): // 0 marks the plain socket factory
		b, out.tls = slices.Concat(b[1:], id), b[0] != 0
	case kind != "UnicastRef":
		return out, unknown(nil, fmt.Sprintf("JMX is behind a %.40q with a socket factory of its own", kind))
	}
	_, b = cutUTF(b) // the host that it names
	if len(b) < 4+len(out.id) {
		return out, unknown(nil, "the stub of JMX is cut off")
	}
	port := binary.BigEndian.Uint32(b)
	if port == 0 || port > 65535 {
		return out, unknown(nil, "the stub of JMX names no port")
	}
	out.port = uint16(port)
	copy(out.id[:], b[4:])
	return out, nil
}

// tlsFactory is the socket factory that com.sun.management.jmxremote.ssl selects.
const tlsFactory = "javax.rmi.ssl.SslRMIClientSocketFactory"

// idAfterTLSFactory returns nil unless the stub has that factory, which stands between its port and its object ID.
func idAfterTLSFactory(stub *Object) (id []byte) {
	if len(stub.Data) != 3 {
		return nil
	}
	if factory, ok := stub.Data[1].(*Object); ok && factory.Class == tlsFactory {
		id, _ = stub.Data[2].([]byte)
	}
	return id
}

func cutUTF(b []byte) (s string, rest []byte) {
	if len(b) < 2 || len(b)-2 < int(binary.BigEndian.Uint16(b)) {
		return "", nil
	}
	n := 2 + int(binary.BigEndian.Uint16(b))
	return string(b[2:n]), b[n:]
}

// exception describes a Java exception and its causes, without JMX's wrapper exceptions.
func exception(v any) string {
	var said []string
	for depth := 0; depth < 5; depth++ {
		o, _ := v.(*Object)
		if o == nil {
			break
		}
		next := o.Fields["cause"]
		if x, ok := o.Fields["detail"].(*Object); ok && next == nil { // java.rmi.RemoteException
			next = x
		}
		for _, name := range []string{"exception", "runtimeException"} { // of MBeanException and its like
			if x, ok := o.Fields[name].(*Object); ok {
				next = x
			}
		}
		if !strings.HasPrefix(o.Class, "javax.management.") || next == nil {
			message, _ := o.Fields["detailMessage"].(string)
			said = append(said, strings.TrimSuffix(o.Class+": "+message, ": "))
		}
		if next == v {
			break
		}
		v = next
	}
	return strings.Join(said, "; ")
}

// collections are the lists and sets whose form is known. Their elements follow a block with their size, or are in a field.
var collections = map[string]string{
	"java.util.ArrayList": "", "java.util.LinkedList": "", "java.util.HashSet": "", "java.util.LinkedHashSet": "",
	"java.util.TreeSet": "", "java.util.CollSer": "",
	"java.util.Arrays$ArrayList": "a", "java.util.Collections$EmptyList": "-", "java.util.Collections$EmptySet": "-",
	"com.google.common.collect.ImmutableList$SerializedForm": "elements",
	"com.google.common.collect.ImmutableSet$SerializedForm":  "elements",
}

// wrappers maps the unmodifiable wrapper classes to the field that holds the collection.
var wrappers = map[string]string{
	"java.util.Collections$UnmodifiableList": "c", "java.util.Collections$UnmodifiableRandomAccessList": "c",
	"java.util.Collections$UnmodifiableCollection": "c",
	"java.util.Collections$UnmodifiableSet":        "c", "java.util.Collections$UnmodifiableMap": "m",
}

// bare unwraps v. It returns nil if v is not an object.
func bare(v any) *Object {
	o, _ := v.(*Object)
	for range 4 {
		if o == nil || wrappers[o.Class] == "" {
			return o
		}
		o, _ = o.Fields[wrappers[o.Class]].(*Object)
	}
	return nil
}

// written returns the objects in o.Data, without the byte blocks.
func (o *Object) written() []any {
	return slices.DeleteFunc(slices.Clone(o.Data), func(x any) bool { _, block := x.([]byte); return block })
}

// Items returns the elements of an array, a list or a set; ok is false for anything else.
func Items(v any) (out []any, ok bool) {
	if array, is := v.([]any); is {
		return array, true
	}
	o := bare(v)
	if o == nil {
		return nil, false
	}
	at, ok := collections[o.Class]
	if at == "" && ok {
		return o.written(), true
	}
	out, _ = o.Fields[at].([]any)
	return out, ok
}

// Texts returns the strings of a list or a set; ok is false for anything else.
func Texts(v any) (out []string, ok bool) {
	all, ok := Items(v)
	for _, x := range all {
		s, is := x.(string)
		if !is {
			return nil, false
		}
		out = append(out, s)
	}
	return out, ok
}

// Pairs returns the entries of a map of strings; ok is false for anything else.
func Pairs(v any) (out map[string]string, ok bool) {
	return entries(v, func(value any) (string, bool) {
		text, isText := value.(string)
		return text, isText
	})
}

// Lists returns the entries of a map from strings to lists of strings; ok is false for anything else.
func Lists(v any) (out map[string][]string, ok bool) { return entries(v, Texts) }

func entries[T any](v any, convert func(any) (T, bool)) (out map[string]T, ok bool) {
	o := bare(v)
	if o == nil || !slices.Contains([]string{"java.util.HashMap", "java.util.LinkedHashMap", "java.util.TreeMap"}, o.Class) {
		return nil, false
	}
	flat := o.written()
	out = make(map[string]T, len(flat)/2)
	for i := 0; i+1 < len(flat); i += 2 {
		k, isKey := flat[i].(string)
		value, isValue := convert(flat[i+1])
		if !isKey || !isValue {
			return nil, false
		}
		out[k] = value
	}
	return out, true
}

// Number returns a boxed integer, or a boxed boolean as 0 or 1.
func Number(v any) (n int64, ok bool) {
	if o := bare(v); o != nil {
		n, ok = o.Fields["value"].(int64)
	}
	return n, ok
}

// Table returns the map of strings that an MXBean has sent as TabularData.
func Table(v any) map[string]string {
	out := map[string]string{}
	if o := bare(v); o != nil && bare(o.Fields["dataMap"]) != nil {
		for _, row := range bare(o.Fields["dataMap"]).written() {
			if key := Entry(row, "key"); key != "" {
				out[key] = Entry(row, "value")
			}
		}
	}
	return out
}

// Entry is a string in a javax.management.openmbean.CompositeData; empty where there is none.
func Entry(v any, key string) string {
	o, _ := v.(*Object)
	if o == nil {
		return ""
	}
	contents, _ := o.Fields["contents"].(*Object)
	if contents == nil {
		return ""
	}
	flat := contents.written()
	for i := 0; i+1 < len(flat); i += 2 {
		if flat[i] == key {
			s, _ := flat[i+1].(string)
			return s
		}
	}
	return ""
}
