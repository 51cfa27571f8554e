// Package postquantum proves post-quantum and hybrid certificates against other software, in both directions: Bouncy
// Castle, the JDKs 17 and 25, Node (OpenSSL 3.5) and pyca/cryptography. The tests fetch what is missing through Maven,
// npm and pip, once, into the user's cache. OpenSSL's own program takes longer to get, so it is left to
// CSM_TEST_FULL=1.
package postquantum
