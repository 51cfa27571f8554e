// The part of PKCS#11 2.40 that a module needs to pass calls on without looking into them.
#ifndef RUDEHSM_PKCS11_H
#define RUDEHSM_PKCS11_H

// Handles, flags, lengths and return values of PKCS#11 are all unsigned long.
typedef unsigned long word;
typedef void (*callback)(void);
// Every pointer to data is a void * here: on the platforms of PKCS#11 all of them are passed alike.

enum {
	CKR_OK = 0x00,
	CKR_ARGUMENTS_BAD = 0x07,
	CKR_MECHANISM_PARAM_INVALID = 0x71,
	CKR_SESSION_COUNT = 0xB1,
	CKR_LIBRARY_LOAD_FAILED = 0x1B7,
};

enum { CKM_AES_GCM = 0x1087 };

// CK_MECHANISM, and the beginning of CK_GCM_PARAMS.
struct mechanism {
	word type;
	void *parameter;
	word parameter_length;
};
struct gcm {
	unsigned char *iv;
	word iv_length;
};

// All functions in the order of CK_FUNCTION_LIST, with their parameters and the arguments that pass them on.
// SESSION functions take a session first, PLAIN ones none. OWN functions need code of their own in rude.c.
#define PKCS11_FUNCTIONS(SESSION, PLAIN, OWN) \
	PLAIN(C_Initialize, (void *a), (a)) \
	OWN(C_Finalize, (void *a), (a)) \
	PLAIN(C_GetInfo, (void *a), (a)) \
	OWN(C_GetFunctionList, (void *a), (a)) \
	PLAIN(C_GetSlotList, (unsigned char a, void *b, void *c), (a, b, c)) \
	PLAIN(C_GetSlotInfo, (word a, void *b), (a, b)) \
	PLAIN(C_GetTokenInfo, (word a, void *b), (a, b)) \
	PLAIN(C_GetMechanismList, (word a, void *b, void *c), (a, b, c)) \
	PLAIN(C_GetMechanismInfo, (word a, word b, void *c), (a, b, c)) \
	PLAIN(C_InitToken, (word a, void *b, word c, void *d), (a, b, c, d)) \
	SESSION(C_InitPIN, (word session, void *a, word b), (session, a, b)) \
	SESSION(C_SetPIN, (word session, void *a, word b, void *c, word d), (session, a, b, c, d)) \
	OWN(C_OpenSession, (word a, word b, void *c, callback d, void *e), (a, b, c, d, e)) \
	OWN(C_CloseSession, (word session), (session)) \
	OWN(C_CloseAllSessions, (word a), (a)) \
	SESSION(C_GetSessionInfo, (word session, void *a), (session, a)) \
	SESSION(C_GetOperationState, (word session, void *a, void *b), (session, a, b)) \
	SESSION(C_SetOperationState, (word session, void *a, word b, word c, word d), (session, a, b, c, d)) \
	SESSION(C_Login, (word session, word a, void *b, word c), (session, a, b, c)) \
	SESSION(C_Logout, (word session), (session)) \
	SESSION(C_CreateObject, (word session, void *a, word b, void *c), (session, a, b, c)) \
	SESSION(C_CopyObject, (word session, word a, void *b, word c, void *d), (session, a, b, c, d)) \
	SESSION(C_DestroyObject, (word session, word a), (session, a)) \
	SESSION(C_GetObjectSize, (word session, word a, void *b), (session, a, b)) \
	SESSION(C_GetAttributeValue, (word session, word a, void *b, word c), (session, a, b, c)) \
	SESSION(C_SetAttributeValue, (word session, word a, void *b, word c), (session, a, b, c)) \
	SESSION(C_FindObjectsInit, (word session, void *a, word b), (session, a, b)) \
	SESSION(C_FindObjects, (word session, void *a, word b, void *c), (session, a, b, c)) \
	SESSION(C_FindObjectsFinal, (word session), (session)) \
	OWN(C_EncryptInit, (word session, void *a, word b), (session, a, b)) \
	SESSION(C_Encrypt, (word session, void *a, word b, void *c, void *d), (session, a, b, c, d)) \
	SESSION(C_EncryptUpdate, (word session, void *a, word b, void *c, void *d), (session, a, b, c, d)) \
	SESSION(C_EncryptFinal, (word session, void *a, void *b), (session, a, b)) \
	SESSION(C_DecryptInit, (word session, void *a, word b), (session, a, b)) \
	SESSION(C_Decrypt, (word session, void *a, word b, void *c, void *d), (session, a, b, c, d)) \
	SESSION(C_DecryptUpdate, (word session, void *a, word b, void *c, void *d), (session, a, b, c, d)) \
	SESSION(C_DecryptFinal, (word session, void *a, void *b), (session, a, b)) \
	SESSION(C_DigestInit, (word session, void *a), (session, a)) \
	SESSION(C_Digest, (word session, void *a, word b, void *c, void *d), (session, a, b, c, d)) \
	SESSION(C_DigestUpdate, (word session, void *a, word b), (session, a, b)) \
	SESSION(C_DigestKey, (word session, word a), (session, a)) \
	SESSION(C_DigestFinal, (word session, void *a, void *b), (session, a, b)) \
	SESSION(C_SignInit, (word session, void *a, word b), (session, a, b)) \
	OWN(C_Sign, (word session, void *a, word b, void *c, void *d), (session, a, b, c, d)) \
	SESSION(C_SignUpdate, (word session, void *a, word b), (session, a, b)) \
	SESSION(C_SignFinal, (word session, void *a, void *b), (session, a, b)) \
	SESSION(C_SignRecoverInit, (word session, void *a, word b), (session, a, b)) \
	SESSION(C_SignRecover, (word session, void *a, word b, void *c, void *d), (session, a, b, c, d)) \
	SESSION(C_VerifyInit, (word session, void *a, word b), (session, a, b)) \
	SESSION(C_Verify, (word session, void *a, word b, void *c, word d), (session, a, b, c, d)) \
	SESSION(C_VerifyUpdate, (word session, void *a, word b), (session, a, b)) \
	SESSION(C_VerifyFinal, (word session, void *a, word b), (session, a, b)) \
	SESSION(C_VerifyRecoverInit, (word session, void *a, word b), (session, a, b)) \
	SESSION(C_VerifyRecover, (word session, void *a, word b, void *c, void *d), (session, a, b, c, d)) \
	SESSION(C_DigestEncryptUpdate, (word session, void *a, word b, void *c, void *d), (session, a, b, c, d)) \
	SESSION(C_DecryptDigestUpdate, (word session, void *a, word b, void *c, void *d), (session, a, b, c, d)) \
	SESSION(C_SignEncryptUpdate, (word session, void *a, word b, void *c, void *d), (session, a, b, c, d)) \
	SESSION(C_DecryptVerifyUpdate, (word session, void *a, word b, void *c, void *d), (session, a, b, c, d)) \
	SESSION(C_GenerateKey, (word session, void *a, void *b, word c, void *d), (session, a, b, c, d)) \
	SESSION(C_GenerateKeyPair, (word session, void *a, void *b, word c, void *d, word e, void *f, void *g), (session, a, b, c, d, e, f, g)) \
	SESSION(C_WrapKey, (word session, void *a, word b, word c, void *d, void *e), (session, a, b, c, d, e)) \
	SESSION(C_UnwrapKey, (word session, void *a, word b, void *c, word d, void *e, word f, void *g), (session, a, b, c, d, e, f, g)) \
	SESSION(C_DeriveKey, (word session, void *a, word b, void *c, word d, void *e), (session, a, b, c, d, e)) \
	SESSION(C_SeedRandom, (word session, void *a, word b), (session, a, b)) \
	SESSION(C_GenerateRandom, (word session, void *a, word b), (session, a, b)) \
	SESSION(C_GetFunctionStatus, (word session), (session)) \
	SESSION(C_CancelFunction, (word session), (session)) \
	PLAIN(C_WaitForSlotEvent, (word a, void *b, void *c), (a, b, c))

// CK_FUNCTION_LIST
struct functions {
	unsigned char major, minor;
#define POINTER(name, parameters, arguments) word(*name) parameters;
	PKCS11_FUNCTIONS(POINTER, POINTER, POINTER)
#undef POINTER
};

// One number for each function, for example F_C_Sign.
enum function {
#define NUMBER(name, parameters, arguments) F_##name,
	PKCS11_FUNCTIONS(NUMBER, NUMBER, NUMBER)
#undef NUMBER
	FUNCTIONS
};

#endif
