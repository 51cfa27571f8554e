// The rules file: what shall go wrong.
#ifndef RUDEHSM_RULES_H
#define RUDEHSM_RULES_H

#include "pkcs11.h"
#include <stdbool.h>

#define UNLIMITED (~0UL)

// What the rules say about one call.
struct verdict {
	word delay; // milliseconds
	bool hang, crash, logout, garble, own_iv;
	bool answered; // the real module is not called
	word answer;
	word sessions; // most open sessions of a token, or UNLIMITED
	word idle;     // milliseconds after which an unused session is closed, or UNLIMITED
};

// rules_use names the rules file. NULL or an absent file means no rules.
void rules_use(const char *path);

// rules_judge counts the call. gives_signature says that the call is a C_Sign with a buffer for the signature.
struct verdict rules_judge(enum function f, bool gives_signature);

// rules_hang tells whether the file still has a rule by which f hangs.
bool rules_hang(enum function f);

#endif
