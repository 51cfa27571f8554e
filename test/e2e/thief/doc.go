// Package thief grants and ends access to a real ring in every way, and keeps a copy of each credential and an open session for it.
// No copy may get data after its end, and `csm db who` must say what the copies can do. It runs only with CSM_TEST_FULL=1.
package thief
