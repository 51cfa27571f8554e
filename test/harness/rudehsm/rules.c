//go:build ignore

#include "rules.h"
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#define ANY FUNCTIONS // the function of a rule for *
#define MOST_RULES 64
#define BLANKS " \t\r\n"

enum action { RETURN, DELAY, HANG, CRASH, GARBLE, OWN_IV, LOGOUT, ACTIONS };

static const char *const actions[ACTIONS] = {"return", "delay", "hang", "crash", "garble", "own-iv", "logout"};

static const char *const functions[FUNCTIONS] = {
#define NAME(name, parameters, arguments) #name,
	PKCS11_FUNCTIONS(NAME, NAME, NAME)
#undef NAME
};

static const struct {
	const char *name;
	word value;
} answers[] = {
	{"HOST_MEMORY", 0x02}, {"SLOT_ID_INVALID", 0x03}, {"GENERAL_ERROR", 0x05}, {"FUNCTION_FAILED", 0x06},
	{"ARGUMENTS_BAD", 0x07}, {"CANT_LOCK", 0x0A}, {"DATA_LEN_RANGE", 0x21}, {"DEVICE_ERROR", 0x30},
	{"DEVICE_MEMORY", 0x31}, {"DEVICE_REMOVED", 0x32}, {"FUNCTION_CANCELED", 0x50}, {"FUNCTION_NOT_SUPPORTED", 0x54},
	{"KEY_HANDLE_INVALID", 0x60}, {"KEY_FUNCTION_NOT_PERMITTED", 0x68}, {"MECHANISM_INVALID", 0x70},
	{"OBJECT_HANDLE_INVALID", 0x82}, {"OPERATION_ACTIVE", 0x90}, {"OPERATION_NOT_INITIALIZED", 0x91},
	{"PIN_INCORRECT", 0xA0}, {"PIN_EXPIRED", 0xA3}, {"PIN_LOCKED", 0xA4}, {"SESSION_CLOSED", 0xB0},
	{"SESSION_COUNT", 0xB1}, {"SESSION_HANDLE_INVALID", 0xB3}, {"SESSION_READ_ONLY", 0xB5}, {"SIGNATURE_INVALID", 0xC0},
	{"TOKEN_NOT_PRESENT", 0xE0}, {"TOKEN_NOT_RECOGNIZED", 0xE1}, {"TOKEN_WRITE_PROTECTED", 0xE2},
	{"USER_ALREADY_LOGGED_IN", 0x100}, {"USER_NOT_LOGGED_IN", 0x101}, {"USER_PIN_NOT_INITIALIZED", 0x102},
	{"RANDOM_NO_RNG", 0x121}, {"BUFFER_TOO_SMALL", 0x150}, {"CRYPTOKI_NOT_INITIALIZED", 0x190},
	{"CRYPTOKI_ALREADY_INITIALIZED", 0x191},
};

struct rule {
	unsigned function;
	enum action action;
	word argument;
	word times, every; // the options
	word seen, acted;  // calls since the file was written
	char text[160];
};

// lock guards all that follows.
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static char file[4096];
static struct stat known; // the file that the rules came from; all zero if there was none
static struct rule rules[MOST_RULES];
static unsigned count;
static word sessions = UNLIMITED, idle = UNLIMITED;

// refuse ends the process: a test with a mistyped rule must not pass.
static _Noreturn void refuse(const char *line, const char *why)
{
	fprintf(stderr, "rudehsm: %s: %s in the rule: %s\n", file, why, line);
	abort();
}

static word number(const char *line, const char *text)
{
	char *end;
	if (text == NULL || *text < '0' || *text > '9')
		refuse(line, "a number is missing");
	word n = strtoul(text, &end, 0);
	if (*end != '\0')
		refuse(line, "a number has other characters");
	return n;
}

static word answer(const char *line, const char *text)
{
	if (text != NULL && strncmp(text, "CKR_", 4) == 0)
		text += 4;
	for (size_t i = 0; text != NULL && i < sizeof answers / sizeof *answers; i++)
		if (strcmp(text, answers[i].name) == 0)
			return answers[i].value;
	if (text == NULL || *text < '0' || *text > '9')
		refuse(line, "unknown return value");
	return number(line, text);
}

// index_of gives n if the text is not among the n names.
static unsigned index_of(const char *text, const char *const *names, unsigned n)
{
	unsigned i = 0;
	while (i < n && (text == NULL || strcmp(text, names[i]) != 0))
		i++;
	return i;
}

// takes_session relies on the order of the functions: from C_InitPIN on, all but three take a session.
static bool takes_session(unsigned f)
{
	return f >= F_C_InitPIN && f != F_C_OpenSession && f != F_C_CloseAllSessions && f != F_C_WaitForSlotEvent;
}

// possible tells whether an action makes sense for a function.
static bool possible(enum action a, unsigned f)
{
	return (a != GARBLE || f == F_C_Sign) && (a != OWN_IV || f == F_C_EncryptInit) && (a != LOGOUT || takes_session(f));
}

static bool concerns(const struct rule *r, unsigned f)
{
	if (r->function != ANY)
		return r->function == f;
	return f != F_C_GetFunctionList && f != F_C_Initialize && f != F_C_Finalize && possible(r->action, f);
}

// parse adds one line to the rules. It cuts line into words; text is the whole line, for messages.
static void parse(char *line, const char *text)
{
	char *rest, *word1 = strtok_r(line, BLANKS, &rest);
	if (word1 == NULL)
		return;
	char *word2 = strtok_r(NULL, BLANKS, &rest);
	if (strcmp(word1, "sessions") == 0 || strcmp(word1, "idle") == 0) {
		*(*word1 == 's' ? &sessions : &idle) = number(text, word2);
		if (strtok_r(NULL, BLANKS, &rest) != NULL)
			refuse(text, "too many words");
		return;
	}
	if (count == MOST_RULES)
		refuse(text, "too many rules");
	struct rule *r = &rules[count++];
	*r = (struct rule){.every = 1, .times = UNLIMITED};
	snprintf(r->text, sizeof r->text, "%s", text);
	r->function = index_of(word1, functions, FUNCTIONS);
	if (r->function == ANY && strcmp(word1, "*") != 0)
		refuse(text, "unknown function");
	r->action = index_of(word2, actions, ACTIONS);
	if (r->action == ACTIONS)
		refuse(text, "unknown action");
	if (r->function != ANY && !possible(r->action, r->function))
		refuse(text, "the function cannot do this action");
	if (r->action == RETURN)
		r->argument = answer(text, strtok_r(NULL, BLANKS, &rest));
	if (r->action == DELAY)
		r->argument = number(text, strtok_r(NULL, BLANKS, &rest));
	for (char *option; (option = strtok_r(NULL, BLANKS, &rest)) != NULL;) {
		if (strncmp(option, "times=", 6) == 0)
			r->times = number(text, option + 6);
		else if (strncmp(option, "every=", 6) == 0 && (r->every = number(text, option + 6)) > 0)
			continue;
		else
			refuse(text, "unknown option");
	}
}

static bool same(const struct stat *a, const struct stat *b)
{
	return a->st_mtim.tv_sec == b->st_mtim.tv_sec && a->st_mtim.tv_nsec == b->st_mtim.tv_nsec && a->st_size == b->st_size && a->st_ino == b->st_ino;
}

// refresh reads the file if it changed since the last call. All counts then start again.
static void refresh(void)
{
	struct stat now;
	if (*file == '\0' || stat(file, &now) != 0)
		now = (struct stat){0};
	if (same(&now, &known))
		return;
	count = 0;
	sessions = idle = UNLIMITED;
	known = (struct stat){0};
	FILE *f = fopen(file, "re");
	if (f == NULL)
		return;
	fstat(fileno(f), &known);
	char line[sizeof rules->text], text[sizeof line];
	while (fgets(line, sizeof line, f) != NULL) {
		if (strlen(line) == sizeof line - 1)
			refuse(line, "too many characters");
		line[strcspn(line, "#\r\n")] = '\0';
		memcpy(text, line, sizeof text);
		parse(line, text);
	}
	fclose(f);
}

void rules_use(const char *path)
{
	pthread_mutex_lock(&lock);
	snprintf(file, sizeof file, "%s", path == NULL ? "" : path);
	pthread_mutex_unlock(&lock);
}

struct verdict rules_judge(enum function f, bool gives_signature)
{
	pthread_mutex_lock(&lock);
	refresh();
	struct verdict v = {.sessions = sessions, .idle = idle};
	for (struct rule *r = rules; r < rules + count; r++) {
		if (!concerns(r, f) || (r->action == GARBLE && !gives_signature))
			continue;
		if (++r->seen % r->every != 0 || r->acted >= r->times)
			continue;
		if (r->acted++ == 0)
			fprintf(stderr, "rudehsm: %s\n", r->text);
		v.delay += r->action == DELAY ? r->argument : 0;
		v.hang |= r->action == HANG;
		v.crash |= r->action == CRASH;
		v.logout |= r->action == LOGOUT;
		v.own_iv |= r->action == OWN_IV;
		v.garble |= r->action == GARBLE;
		if (r->action == RETURN && !v.answered) {
			v.answered = true;
			v.answer = r->argument;
		}
	}
	pthread_mutex_unlock(&lock);
	return v;
}

bool rules_hang(enum function f)
{
	bool hangs = false;
	pthread_mutex_lock(&lock);
	refresh();
	for (struct rule *r = rules; r < rules + count; r++)
		hangs |= r->action == HANG && concerns(r, f);
	pthread_mutex_unlock(&lock);
	return hangs;
}
