package push

// HasWork is hasWork, for tests that need a whole controller.
var HasWork = hasWork
