package push

// HasWork is hasWork, for tests that need a whole controller.
var HasWork = hasWork

// Signer opens a cluster's key.
var Signer = (*Pusher).openSigner
