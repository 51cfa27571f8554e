// Package secured takes a secured ring of three through new nodes, weakenings and a second data centre, under a QUORUM load.
// The test repairs nothing by its own knowledge: it runs the commands that CSM prints.
package secured
