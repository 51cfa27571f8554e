// Package module drives one token through its vendor's PKCS#11 library. It runs only in the helper csm-pkcs11, so no
// other package needs cgo, and a library that crashes or hangs does not take down the controller.
// It finds the token by label and serial number, logs in once, and keeps sessions open. It caches a key's handle only
// after a test signature has verified. So every signature comes from the private key whose public half was requested.
package module
