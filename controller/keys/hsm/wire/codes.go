package wire

import (
	"fmt"
	"slices"
)

// Class says how to react to a Problem.
type Class int

// The classes.
const (
	// Failover means that the token or its connection is broken. Another token does the work, and this one is reopened.
	Failover Class = iota
	// Again means that the session or a handle is stale. The same call may work in a new session.
	Again
	// Login means that the token has lost the login.
	Login
	// Locked means that the PIN was refused. It is not tried again, because tokens lock after a few wrong PINs.
	Locked
	// Missing means that the token works but does not hold the key.
	Missing
	// Refused means that the token works but will never accept this request.
	Refused
	// Busy means that the token works but throttles calls. Its profile lists the codes that mean this.
	Busy
)

// Codes of PKCS#11 2.40 that the helper or the controller knows by name.
const (
	HostMemory            = 0x02
	SlotIDInvalid         = 0x03
	GeneralError          = 0x05
	FunctionFailed        = 0x06
	ArgumentsBad          = 0x07
	AttributeTypeInvalid  = 0x12
	AttributeValueInvalid = 0x13
	DataLenRange          = 0x21
	DeviceError           = 0x30
	DeviceMemory          = 0x31
	DeviceRemoved         = 0x32
	EncryptedDataInvalid  = 0x40
	EncryptedDataLenRange = 0x41
	KeyHandleInvalid      = 0x60
	KeyUnextractable      = 0x6a
	MechanismInvalid      = 0x70
	ObjectHandleInvalid   = 0x82
	OperationActive       = 0x90
	OperationNotInit      = 0x91
	PINIncorrect          = 0xa0
	PINInvalid            = 0xa1
	PINLenRange           = 0xa2
	PINExpired            = 0xa3
	PINLocked             = 0xa4
	SessionClosed         = 0xb0
	SessionCount          = 0xb1
	SessionHandleInvalid  = 0xb3
	TemplateIncomplete    = 0xd0
	TemplateInconsistent  = 0xd1
	TokenNotPresent       = 0xe0
	TokenNotRecognized    = 0xe1
	TokenWriteProtected   = 0xe2
	AlreadyLoggedIn       = 0x100
	UserNotLoggedIn       = 0x101
	PINNotInitialized     = 0x102
	NotInitialized        = 0x190
	AlreadyInitialized    = 0x191
)

var codes = map[uint]struct {
	name  string
	class Class
}{
	HostMemory:            {"CKR_HOST_MEMORY", Failover},
	SlotIDInvalid:         {"CKR_SLOT_ID_INVALID", Failover},
	GeneralError:          {"CKR_GENERAL_ERROR", Failover},
	FunctionFailed:        {"CKR_FUNCTION_FAILED", Failover},
	ArgumentsBad:          {"CKR_ARGUMENTS_BAD", Refused},
	AttributeTypeInvalid:  {"CKR_ATTRIBUTE_TYPE_INVALID", Refused},
	AttributeValueInvalid: {"CKR_ATTRIBUTE_VALUE_INVALID", Refused},
	DataLenRange:          {"CKR_DATA_LEN_RANGE", Refused},
	DeviceError:           {"CKR_DEVICE_ERROR", Failover},
	DeviceMemory:          {"CKR_DEVICE_MEMORY", Failover},
	DeviceRemoved:         {"CKR_DEVICE_REMOVED", Failover},
	EncryptedDataInvalid:  {"CKR_ENCRYPTED_DATA_INVALID", Refused},
	EncryptedDataLenRange: {"CKR_ENCRYPTED_DATA_LEN_RANGE", Refused},
	KeyHandleInvalid:      {"CKR_KEY_HANDLE_INVALID", Again},
	KeyUnextractable:      {"CKR_KEY_UNEXTRACTABLE", Refused},
	MechanismInvalid:      {"CKR_MECHANISM_INVALID", Refused},
	ObjectHandleInvalid:   {"CKR_OBJECT_HANDLE_INVALID", Again},
	OperationActive:       {"CKR_OPERATION_ACTIVE", Again},
	OperationNotInit:      {"CKR_OPERATION_NOT_INITIALIZED", Again},
	PINIncorrect:          {"CKR_PIN_INCORRECT", Locked},
	PINInvalid:            {"CKR_PIN_INVALID", Locked},
	PINLenRange:           {"CKR_PIN_LEN_RANGE", Locked},
	PINExpired:            {"CKR_PIN_EXPIRED", Locked},
	PINLocked:             {"CKR_PIN_LOCKED", Locked},
	SessionClosed:         {"CKR_SESSION_CLOSED", Again},
	SessionCount:          {"CKR_SESSION_COUNT", Failover},
	SessionHandleInvalid:  {"CKR_SESSION_HANDLE_INVALID", Again},
	TemplateIncomplete:    {"CKR_TEMPLATE_INCOMPLETE", Refused},
	TemplateInconsistent:  {"CKR_TEMPLATE_INCONSISTENT", Refused},
	TokenNotPresent:       {"CKR_TOKEN_NOT_PRESENT", Failover},
	TokenNotRecognized:    {"CKR_TOKEN_NOT_RECOGNIZED", Failover},
	TokenWriteProtected:   {"CKR_TOKEN_WRITE_PROTECTED", Refused},
	AlreadyLoggedIn:       {"CKR_USER_ALREADY_LOGGED_IN", Again},
	UserNotLoggedIn:       {"CKR_USER_NOT_LOGGED_IN", Login},
	PINNotInitialized:     {"CKR_USER_PIN_NOT_INITIALIZED", Locked},
	NotInitialized:        {"CKR_CRYPTOKI_NOT_INITIALIZED", Failover},
	AlreadyInitialized:    {"CKR_CRYPTOKI_ALREADY_INITIALIZED", Again},

	// These codes concern the request, the key or the mechanism. The token keeps working for other keys.
	0x10:  {"CKR_ATTRIBUTE_READ_ONLY", Refused},
	0x11:  {"CKR_ATTRIBUTE_SENSITIVE", Refused},
	0x1b:  {"CKR_ACTION_PROHIBITED", Refused},
	0x20:  {"CKR_DATA_INVALID", Refused},
	0x54:  {"CKR_FUNCTION_NOT_SUPPORTED", Refused},
	0x62:  {"CKR_KEY_SIZE_RANGE", Refused},
	0x63:  {"CKR_KEY_TYPE_INCONSISTENT", Refused},
	0x68:  {"CKR_KEY_FUNCTION_NOT_PERMITTED", Refused},
	0x69:  {"CKR_KEY_NOT_WRAPPABLE", Refused},
	0x71:  {"CKR_MECHANISM_PARAM_INVALID", Refused},
	0xb5:  {"CKR_SESSION_READ_ONLY", Refused},
	0x121: {"CKR_RANDOM_NO_RNG", Refused},
	0x130: {"CKR_DOMAIN_PARAMS_INVALID", Refused},
	0x140: {"CKR_CURVE_NOT_SUPPORTED", Refused},
	0x170: {"CKR_INFORMATION_SENSITIVE", Refused},
	0x1b9: {"CKR_PUBLIC_KEY_INVALID", Refused},
	0x200: {"CKR_FUNCTION_REJECTED", Refused},

	// These codes concern the token or its library. They have the default class and are listed only for their names.
	0x09:  {"CKR_NEED_TO_CREATE_THREADS", Failover},
	0x0a:  {"CKR_CANT_LOCK", Failover},
	0x50:  {"CKR_FUNCTION_CANCELED", Failover},
	0xb8:  {"CKR_SESSION_READ_WRITE_SO_EXISTS", Failover},
	0x103: {"CKR_USER_TYPE_INVALID", Failover},
	0x104: {"CKR_USER_ANOTHER_ALREADY_LOGGED_IN", Failover},
	0x105: {"CKR_USER_TOO_MANY_TYPES", Failover},
	0x150: {"CKR_BUFFER_TOO_SMALL", Failover},
	0x1b6: {"CKR_FIPS_SELF_TEST_FAILED", Failover},
	0x1b7: {"CKR_LIBRARY_LOAD_FAILED", Failover},
}

// ClassOf returns the class of a CKR_… code. An unknown code, such as a vendor's own, is Failover.
func ClassOf(code uint) Class { return codes[code].class }

// Name returns the name of a CKR_… code.
func Name(code uint) string {
	if c, ok := codes[code]; ok {
		return c.name
	}
	return fmt.Sprintf("CKR 0x%x", code)
}

// CodeOf returns the code of a CKR_… name.
func CodeOf(name string) (uint, bool) {
	for n, c := range codes {
		if c.name == name {
			return n, true
		}
	}
	return 0, false
}

// mechanisms lists the mechanisms that matter to CSM. The post-quantum ones are from PKCS#11 3.2.
var mechanisms = []struct {
	number uint
	name   string
}{
	{0x0000, "CKM_RSA_PKCS_KEY_PAIR_GEN"}, {0x0001, "CKM_RSA_PKCS"}, {0x000d, "CKM_RSA_PKCS_PSS"},
	{0x1040, "CKM_EC_KEY_PAIR_GEN"}, {0x1041, "CKM_ECDSA"}, {0x1087, "CKM_AES_GCM"},
	{0x001c, "CKM_ML_DSA_KEY_PAIR_GEN"}, {0x001d, "CKM_ML_DSA"}, {0x002d, "CKM_SLH_DSA_KEY_PAIR_GEN"},
	{0x002e, "CKM_SLH_DSA"}, {0x000f, "CKM_ML_KEM_KEY_PAIR_GEN"}, {0x0017, "CKM_ML_KEM"},
}

// Mechanisms returns the names of those mechanisms in of that matter to CSM.
func Mechanisms(of []uint) (out []string) {
	for _, m := range mechanisms {
		if slices.Contains(of, m.number) {
			out = append(out, m.name)
		}
	}
	return out
}
