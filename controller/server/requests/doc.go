// Package requests holds the tests of how package rest admits, authorizes and answers the requests to a whole controller.
//
// Beside that package's internal tests, they would make Go compile every feature a second time.
package requests
