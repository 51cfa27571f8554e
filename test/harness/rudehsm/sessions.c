//go:build ignore

#include "sessions.h"
#include <pthread.h>
#include <stddef.h>
#include <time.h>

// More than any test opens. A real HSM has a limit too.
#define MOST_SESSIONS 4096

struct session {
	word handle, slot;
	unsigned calls;          // that use it now
	unsigned long long used; // when a call last ended, in nanoseconds
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct session table[MOST_SESSIONS];
static size_t count;

static unsigned long long now(void)
{
	struct timespec t;
	clock_gettime(CLOCK_MONOTONIC, &t);
	return (unsigned long long)t.tv_sec * 1000000000 + (unsigned long long)t.tv_nsec;
}

static struct session *find(word handle)
{
	for (size_t i = 0; i < count; i++)
		if (table[i].handle == handle)
			return &table[i];
	return NULL;
}

static void drop(struct session *s) { *s = table[--count]; }

bool sessions_reserve(word slot, word most)
{
	word open = 0;
	pthread_mutex_lock(&lock);
	for (size_t i = 0; i < count; i++)
		open += table[i].slot == slot;
	bool room = open < most && count < MOST_SESSIONS;
	if (room)
		table[count++] = (struct session){.slot = slot, .calls = 1};
	pthread_mutex_unlock(&lock);
	return room;
}

void sessions_opened(word slot, word handle)
{
	pthread_mutex_lock(&lock);
	for (size_t i = 0; i < count; i++) {
		if (table[i].handle != 0 || table[i].slot != slot)
			continue;
		table[i] = (struct session){.handle = handle, .slot = slot, .used = now()};
		if (handle == 0)
			drop(&table[i]);
		break;
	}
	pthread_mutex_unlock(&lock);
}

void sessions_closed(word handle)
{
	pthread_mutex_lock(&lock);
	struct session *s = handle == 0 ? NULL : find(handle);
	if (s != NULL)
		drop(s);
	pthread_mutex_unlock(&lock);
}

void sessions_closed_slot(word slot)
{
	pthread_mutex_lock(&lock);
	for (size_t i = count; i-- > 0;)
		if (table[i].slot == slot && table[i].handle != 0)
			drop(&table[i]);
	pthread_mutex_unlock(&lock);
}

void sessions_closed_all(void)
{
	pthread_mutex_lock(&lock);
	count = 0;
	pthread_mutex_unlock(&lock);
}

void sessions_begin(word handle)
{
	pthread_mutex_lock(&lock);
	struct session *s = handle == 0 ? NULL : find(handle);
	if (s != NULL)
		s->calls++;
	pthread_mutex_unlock(&lock);
}

void sessions_end(word handle)
{
	pthread_mutex_lock(&lock);
	struct session *s = handle == 0 ? NULL : find(handle);
	if (s != NULL) {
		s->calls--;
		s->used = now();
	}
	pthread_mutex_unlock(&lock);
}

void sessions_expire(word idle, word (*close)(word handle))
{
	pthread_mutex_lock(&lock);
	unsigned long long t = now();
	for (size_t i = count; i-- > 0;)
		if (table[i].calls == 0 && (t - table[i].used) / 1000000 >= idle) {
			close(table[i].handle);
			drop(&table[i]);
		}
	pthread_mutex_unlock(&lock);
}
