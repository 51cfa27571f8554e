// Package hsmfaults runs three controllers, each with an HSM of its own, and CAs whose keys never leave them. While clients ask
// for certificates, the HSMs fail one after another, and then all at once.
package hsmfaults
