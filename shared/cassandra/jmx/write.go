package jmx

import (
	"encoding/binary"
	"slices"
)

// streamHeader begins each stream of Java's object serialization.
var streamHeader = []byte{0xac, 0xed, 0, 5}

// Type codes of the Java Object Serialization Specification, 6.4.2.
const (
	tcNull byte = 0x70 + iota
	tcReference
	tcClassDesc
	tcObject
	tcString
	tcArray
	tcClass
	tcBlockData
	tcEndBlockData
	tcReset
	tcBlockDataLong
	tcException
	tcLongString
	tcProxyClassDesc
	tcEnum
)

// Flags of a class description.
const (
	scWriteMethod    = 1
	scSerializable   = 2
	scExternalizable = 4
	scBlockData      = 8
)

// appendUTF appends a string of ASCII as writeUTF does.
func appendUTF(b []byte, s string) []byte {
	return append(binary.BigEndian.AppendUint16(b, uint16(len(s))), s...)
}

func null() []byte { return []byte{tcNull} }

func text(s string) []byte { return appendUTF([]byte{tcString}, s) }

// described encodes a class description without fields or superclass. The codebase that RMI adds to each class is null.
func described(name string, version uint64, flags byte) []byte {
	b := appendUTF([]byte{tcClassDesc}, name)
	b = binary.BigEndian.AppendUint64(b, version)
	return append(b, flags, 0, 0, tcNull, tcEndBlockData, tcNull)
}

// texts is a String[].
func texts(all ...string) []byte {
	b := append([]byte{tcArray}, described("[Ljava.lang.String;", 0xadd256e7e91d7b47, scSerializable)...)
	b = binary.BigEndian.AppendUint32(b, uint32(len(all)))
	for _, s := range all {
		b = append(b, text(s)...)
	}
	return b
}

// marshalled is a java.rmi.MarshalledObject that holds a String[]. Its other fields may be left out.
func marshalled(all []string) []byte {
	content := slices.Concat(streamHeader, texts(all...))
	b := appendUTF([]byte{tcObject, tcClassDesc}, "java.rmi.MarshalledObject")
	b = binary.BigEndian.AppendUint64(b, 8988374069173025854)
	b = appendUTF(append(b, scSerializable, 0, 1, '['), "objBytes")
	b = slices.Concat(b, text("[B"), []byte{tcNull, tcEndBlockData, tcNull, tcArray}, described("[B", 0xacf317f8060854e0, scSerializable))
	return append(binary.BigEndian.AppendUint32(b, uint32(len(content))), content...)
}

// objectName is a javax.management.ObjectName, which writes its name as a string.
func objectName(name string) []byte {
	b := append([]byte{tcObject}, described("javax.management.ObjectName", 1081892073854801359, scSerializable|scWriteMethod)...)
	return append(append(b, text(name)...), tcEndBlockData)
}
