// Package module drives one token through the PKCS#11 library of its vendor. It runs in the helper csm-pkcs11 and nowhere else: it is the
// only package that needs cgo, and a library that crashes or hangs takes the helper with it, not the controller.
//
// It finds the token by label and serial number, logs in once, and keeps sessions. Its invariant: a signature comes from the private key
// whose public half was asked for, because each key proves itself by a signature before its handle is kept.
package module
