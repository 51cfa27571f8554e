"""Verifies a controller by the pin of the system CA."""

import hashlib
import re
import socket
import ssl

from .errors import UntrustedServerError


def new_context() -> ssl.SSLContext:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.minimum_version = ssl.TLSVersion.TLSv1_3
    return context


def pinned_context(host: str, port: int, pin: str) -> ssl.SSLContext:
    """Fetches the pinned CA from a server, and returns a context that accepts only that CA's controllers."""
    for der in _unverified_chain(host, port):
        if "sha256:" + hashlib.sha256(der).hexdigest() == pin:
            context = new_context()
            context.check_hostname = False  # a system identity has no host name
            context.load_verify_locations(cadata=der)
            context.sslsocket_class = _ControllerSocket
            return context
    raise UntrustedServerError(
        f"{host} sent no certificate with the pinned fingerprint; check the pin, or use a CA file if the controller has api_tls"
    )


def _unverified_chain(host: str, port: int) -> list[bytes]:
    """Makes a handshake and sends no request."""
    context = new_context()
    context.check_hostname = False
    context.verify_mode = ssl.CERT_NONE
    with socket.create_connection((host, port), timeout=10) as raw, context.wrap_socket(raw, server_hostname=host) as tls:
        return tls.get_unverified_chain()


class _ControllerSocket(ssl.SSLSocket):
    """Refuses agents, which have certificates of the system CA too."""

    def do_handshake(self, block: bool = False) -> None:
        super().do_handshake(block)
        uris = [str(name[1]) for name in (self.getpeercert() or {}).get("subjectAltName", ()) if name[0] == "URI"]
        if len(uris) != 1 or not re.fullmatch(r"spiffe://[^/]+/controller/[^/]+", uris[0]):
            raise ssl.SSLCertVerificationError("the server is not a controller")
