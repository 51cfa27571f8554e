"""Sends a request to the controllers until it gets a final answer."""

import logging
import random
import ssl
import time
import uuid
from collections.abc import Callable, Sequence

import httpx

from .errors import UntrustedServerError

# These give a call 6 to 13 s, which outlasts the election of a leader.
MAX_ATTEMPTS = 7
FIRST_DELAY = 0.1
# A call does not wait for a quota that is reset tomorrow.
MAX_RETRY_AFTER = 30

log = logging.getLogger("csm_sdk")


class RetryingTransport(httpx.BaseTransport):
    """Moves to the next server when an attempt fails. All attempts carry one idempotency key, so a write happens once."""

    def __init__(self, servers: Sequence[httpx.URL], context_for: Callable[[httpx.URL], ssl.SSLContext]) -> None:
        self._servers = servers
        self._context_for = context_for
        self._current = 0
        self._pool: httpx.HTTPTransport | None = None

    def handle_request(self, request: httpx.Request) -> httpx.Response:
        if request.method != "GET":
            request.headers.setdefault("Idempotency-Key", str(uuid.uuid4()))
        attempt = 1
        while True:
            index, retry_after = self._current, 0
            try:
                response = self._send(self._servers[index], request)
                header = response.headers.get("Retry-After", "")
                retry_after = int(header) if header.isdecimal() else 0
                if response.status_code not in (429, 502, 503, 504) or retry_after > MAX_RETRY_AFTER or attempt == MAX_ATTEMPTS:
                    for warning in response.headers.get_list("CSM-Warning"):
                        log.warning("%s", warning)
                    return response
            except httpx.TransportError as error:
                if _is_untrusted(error):
                    raise UntrustedServerError(f"the certificate of {request.url.host} is not trusted: {error}") from error
                if attempt == MAX_ATTEMPTS or isinstance(error, httpx.LocalProtocolError):
                    raise
            self._current = (index + 1) % len(self._servers)
            time.sleep(max(retry_after, FIRST_DELAY * 2 ** (attempt - 1) * random.uniform(1, 2)))
            attempt += 1

    def _send(self, server: httpx.URL, request: httpx.Request) -> httpx.Response:
        if self._pool is None:
            try:
                self._pool = httpx.HTTPTransport(verify=self._context_for(server))
            except OSError as error:
                raise httpx.ConnectError(str(error)) from error
        request.url = request.url.copy_with(netloc=server.netloc)
        request.headers["Host"] = server.netloc.decode()
        response = self._pool.handle_request(request)
        try:
            response.read()  # a connection that breaks in the body is retried too
        finally:
            response.close()
        return response

    def close(self) -> None:
        if self._pool is not None:
            self._pool.close()


def _is_untrusted(error: BaseException | None) -> bool:
    while error is not None and not isinstance(error, ssl.SSLCertVerificationError):
        error = error.__cause__ or error.__context__
    return error is not None
