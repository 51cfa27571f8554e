"""Keeps a private key and its certificate fresh in one PEM file."""

import hashlib
import json
import os
import tempfile
import threading
from collections.abc import Callable
from dataclasses import dataclass
from datetime import UTC, datetime
from pathlib import Path

import attrs
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec

from .client import Client
from .errors import CsmError
from .generated.api.certificates import get_certificate, issue_certificate
from .generated.models.certificate import Certificate
from .generated.models.issue_body import IssueBody
from .lock import renewal_lock


@dataclass(frozen=True)
class CertificateFile:
    """One file holds key and chain, so a reader never sees a key with the wrong certificate.

    Load it with `SSLContext.load_cert_chain(path)`. `request` names the authority, the template and the names.
    """

    client: Client
    path: str | os.PathLike[str]
    request: IssueBody
    tenant: str = ""

    def __post_init__(self) -> None:
        object.__setattr__(self, "tenant", self.tenant or self.client.tenant)

    def ensure(self) -> bool:
        """Writes a new key and certificate if the file is missing, the request has changed, or the certificate is revoked
        or due for renewal. Returns whether it did. After an error, the file is unchanged.
        It waits up to 30 seconds for another program that is renewing the same file."""
        # The request's hash is kept in the file, because a template may change the names that were requested.
        digest = hashlib.sha256(json.dumps([self.tenant, self.request.to_dict()], sort_keys=True).encode()).hexdigest()
        header = f"# CSM request {digest}\n".encode()
        if self._due_request(header) is None:
            return False

        with renewal_lock(self.path):
            request = self._due_request(header)  # another program may have renewed the file meanwhile
            if request is None:
                return False
            self._replace(header, request)
        return True

    def keep_fresh(self, interval: float, notify: Callable[[Exception | None], None], stop: threading.Event) -> None:
        """Calls `ensure` at once and then every `interval` seconds, until `stop` is set. Calls `notify` with None after
        it has replaced the file, and with the error after a failed attempt."""
        while not stop.is_set():
            try:
                if self.ensure():
                    notify(None)
            except Exception as error:
                notify(error)
            stop.wait(max(interval, 1))

    def _due_request(self, header: bytes) -> IssueBody | None:
        """Returns the request for the next certificate, or None if the file needs none."""
        current = self._current(header)
        if not current or current.state in ("revoked", "expired"):
            return self.request
        if current.renew_time and datetime.now(UTC) < current.renew_time:
            return None
        return attrs.evolve(self.request, renews=current.name)

    def _current(self, header: bytes) -> Certificate | None:
        """Returns the controller's record of the certificate in the file, or None if the file is of no use."""
        try:
            content = Path(self.path).read_bytes()
            leaf = x509.load_pem_x509_certificate(content)
            key = serialization.load_pem_private_key(content, None)
        except (FileNotFoundError, ValueError):
            return None
        if not content.startswith(header) or key.public_key() != leaf.public_key():
            return None
        try:
            uid = leaf.fingerprint(hashes.SHA256()).hex()
            return get_certificate.sync(self.tenant, uid, client=self.client, consistency="linearizable")
        except CsmError as error:
            if error.not_found:
                return None
            raise

    def _replace(self, header: bytes, request: IssueBody) -> None:
        # Creating the file first keeps an unwritable folder from costing a certificate at each attempt.
        descriptor, temporary = tempfile.mkstemp(dir=Path(self.path).parent, prefix=".csm-")
        try:
            with os.fdopen(descriptor, "wb") as file:
                pem = serialization.Encoding.PEM
                key = ec.generate_private_key(ec.SECP384R1())
                csr = x509.CertificateSigningRequestBuilder().subject_name(x509.Name([])).sign(key, hashes.SHA384())
                request = attrs.evolve(request, csr=csr.public_bytes(pem).decode())
                issued = issue_certificate.sync(self.tenant, client=self.client, body=request)
                if issued is None or not issued.chain:
                    raise ValueError("the controller's response holds no certificate chain")
                file.write(header + key.private_bytes(pem, serialization.PrivateFormat.PKCS8, serialization.NoEncryption()))
                file.write(issued.chain.encode())
                file.flush()
                os.fsync(descriptor)
            os.replace(temporary, self.path)
        finally:
            Path(temporary).unlink(missing_ok=True)
