"""The Python SDK of Cassandra Security Manager.

`connect` returns the client that the functions in `csm_sdk.generated.api` take.
"""

from .certificate import CertificateFile
from .client import Client, connect, items, plan
from .errors import CsmError, LoginError, UntrustedServerError

__all__ = ["CertificateFile", "Client", "CsmError", "LoginError", "UntrustedServerError", "connect", "items", "plan"]
