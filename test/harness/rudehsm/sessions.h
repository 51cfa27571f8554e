// The open sessions of this process, to limit their number and their idle time.
#ifndef RUDEHSM_SESSIONS_H
#define RUDEHSM_SESSIONS_H

#include "pkcs11.h"
#include <stdbool.h>

// sessions_reserve keeps a place for a session that is about to be opened, or tells that the slot has none left.
bool sessions_reserve(word slot, word most);

// sessions_opened gives the place to a session. Handle 0, which no session has, frees the place.
void sessions_opened(word slot, word handle);

void sessions_closed(word handle);
void sessions_closed_slot(word slot);
void sessions_closed_all(void);

// A session is in use, and never idle, between begin and end. Unknown handles are ignored.
void sessions_begin(word handle);
void sessions_end(word handle);

// sessions_expire closes the sessions that were idle for more than so many milliseconds.
void sessions_expire(word idle, word (*close)(word handle));

#endif
