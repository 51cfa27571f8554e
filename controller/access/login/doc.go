// Package login owns users, their second factors, sessions and API keys, and the keys that sign access tokens.
//
// It decides who a caller is. Package access decides what the caller may do. No password, token or code is stored or
// logged in clear. A failed login by an unknown name writes nothing to the replicated state.
package login
