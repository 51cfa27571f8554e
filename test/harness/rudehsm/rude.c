//go:build ignore

// A PKCS#11 module that passes calls to a real one and misbehaves on command. README.md describes its use.

#include "rules.h"
#include "sessions.h"
#include <dlfcn.h>
#include <errno.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <time.h>

// real is set once, before the client knows any function that reads it.
static struct functions *real;

static void pause_for(word milliseconds)
{
	struct timespec t = {.tv_sec = (time_t)(milliseconds / 1000), .tv_nsec = (long)(milliseconds % 1000) * 1000000};
	while (nanosleep(&t, &t) != 0 && errno == EINTR)
		continue;
}

// begin does what the rules want before a call. The session is 0 for functions that take none.
static struct verdict begin(enum function f, word session, bool gives_signature)
{
	struct verdict v = rules_judge(f, gives_signature);
	if (v.idle != UNLIMITED)
		sessions_expire(v.idle, real->C_CloseSession);
	sessions_begin(session);
	pause_for(v.delay);
	while (v.hang && rules_hang(f))
		pause_for(10);
	if (v.crash)
		abort();
	if (v.logout)
		real->C_Logout(session);
	return v;
}

#define PASS_SESSION(name, parameters, arguments) \
	static word name parameters \
	{ \
		struct verdict v = begin(F_##name, session, false); \
		word answer = v.answered ? v.answer : real->name arguments; \
		sessions_end(session); \
		return answer; \
	}
#define PASS_PLAIN(name, parameters, arguments) \
	static word name parameters \
	{ \
		struct verdict v = begin(F_##name, 0, false); \
		return v.answered ? v.answer : real->name arguments; \
	}
#define DECLARE(name, parameters, arguments) word name parameters;
PKCS11_FUNCTIONS(PASS_SESSION, PASS_PLAIN, DECLARE)

word C_Finalize(void *reserved)
{
	struct verdict v = begin(F_C_Finalize, 0, false);
	if (v.answered)
		return v.answer;
	sessions_closed_all();
	return real->C_Finalize(reserved);
}

word C_OpenSession(word slot, word flags, void *application, callback notify, void *session)
{
	struct verdict v = begin(F_C_OpenSession, 0, false);
	if (v.answered)
		return v.answer;
	if (!sessions_reserve(slot, v.sessions))
		return CKR_SESSION_COUNT;
	word answer = real->C_OpenSession(slot, flags, application, notify, session);
	sessions_opened(slot, answer == CKR_OK ? *(word *)session : 0);
	return answer;
}

word C_CloseSession(word session)
{
	struct verdict v = begin(F_C_CloseSession, session, false);
	if (v.answered) {
		sessions_end(session);
		return v.answer;
	}
	sessions_closed(session);
	return real->C_CloseSession(session);
}

word C_CloseAllSessions(word slot)
{
	struct verdict v = begin(F_C_CloseAllSessions, 0, false);
	if (v.answered)
		return v.answer;
	sessions_closed_slot(slot);
	return real->C_CloseAllSessions(slot);
}

word C_Sign(word session, void *data, word data_length, void *signature, void *length)
{
	struct verdict v = begin(F_C_Sign, session, signature != NULL);
	word answer = v.answered ? v.answer : real->C_Sign(session, data, data_length, signature, length);
	if (v.garble && answer == CKR_OK && *(word *)length > 0)
		((unsigned char *)signature)[*(word *)length - 1] ^= 1;
	sessions_end(session);
	return answer;
}

// choose_iv does what AWS CloudHSM documents for AES-GCM: it takes only an IV of zeros, and overwrites it.
static word choose_iv(struct mechanism *m)
{
	if (m->type != CKM_AES_GCM)
		return CKR_OK;
	struct gcm *p = m->parameter;
	for (word i = 0; i < p->iv_length; i++)
		if (p->iv[i] != 0)
			return CKR_MECHANISM_PARAM_INVALID;
	return getrandom(p->iv, p->iv_length, 0) < 0 ? CKR_ARGUMENTS_BAD : CKR_OK;
}

word C_EncryptInit(word session, void *mechanism, word key)
{
	struct verdict v = begin(F_C_EncryptInit, session, false);
	word answer = v.answered ? v.answer : v.own_iv ? choose_iv(mechanism) : CKR_OK;
	if (!v.answered && answer == CKR_OK)
		answer = real->C_EncryptInit(session, mechanism, key);
	sessions_end(session);
	return answer;
}

static struct functions rude = {
	.major = 2,
	.minor = 40,
#define ENTRY(name, parameters, arguments) .name = name,
	PKCS11_FUNCTIONS(ENTRY, ENTRY, ENTRY)
};

// load gives the functions of the module that RUDEHSM_MODULE names, or NULL.
static struct functions *load(void)
{
	const char *path = getenv("RUDEHSM_MODULE");
	if (path == NULL) {
		fprintf(stderr, "rudehsm: set RUDEHSM_MODULE to the path of a real PKCS#11 module\n");
		return NULL;
	}
	void *library = dlopen(path, RTLD_NOW | RTLD_LOCAL);
	void *symbol = library == NULL ? NULL : dlsym(library, "C_GetFunctionList");
	if (symbol == NULL) {
		fprintf(stderr, "rudehsm: cannot load RUDEHSM_MODULE: %s\n", dlerror());
		return NULL;
	}
	word (*list)(void *);
	memcpy(&list, &symbol, sizeof list); // C has no cast from an object to a function
	struct functions *found = NULL;
	return list(&found) == CKR_OK ? found : NULL;
}

__attribute__((visibility("default"))) word C_GetFunctionList(void *list)
{
	static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
	if (list == NULL)
		return CKR_ARGUMENTS_BAD;
	pthread_mutex_lock(&lock);
	if (real == NULL)
		real = load();
	bool loaded = real != NULL;
	pthread_mutex_unlock(&lock);
	if (!loaded)
		return CKR_LIBRARY_LOAD_FAILED;
	rules_use(getenv("RUDEHSM_RULES"));
	struct verdict v = begin(F_C_GetFunctionList, 0, false);
	if (v.answered)
		return v.answer;
	*(struct functions **)list = &rude;
	return CKR_OK;
}
