"""Connects to the controllers, and pages through lists."""

import copy
import re
import ssl
from collections.abc import Callable, Iterator, Sequence
from typing import Any, Protocol, Self

import httpx

from . import trust
from .errors import CsmError
from .generated.groups import Groups
from .generated.models.change_plan import ChangePlan
from .generated.types import Unset
from .session import Session
from .transport import RetryingTransport


class Client(Groups):
    """The result of `connect`. Threads can share it. A refused call raises `CsmError`."""

    _derived = False

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *args: Any, **kwargs: Any) -> None:
        """Closes the connections, unless they belong to the client that this one is derived from."""
        if not self._derived:
            self.get_httpx_client().close()

    def with_headers(self, headers: dict[str, str]) -> Self:
        """Returns a client that also sends these headers."""
        derived = self._derive()
        derived.get_httpx_client().headers.update(headers)
        return derived

    def with_cookies(self, cookies: dict[str, str]) -> Self:
        """Returns a client that also sends these cookies."""
        derived = self._derive()
        derived.get_httpx_client().cookies.update(cookies)
        return derived

    def with_timeout(self, timeout: httpx.Timeout | float) -> Self:
        """Returns a client with another limit for each attempt."""
        derived = self._derive()
        derived.get_httpx_client().timeout = httpx.Timeout(timeout)
        return derived

    def with_tenant(self, tenant: str) -> Self:
        """Returns a client for another tenant."""
        derived = self._derive()
        derived.tenant = tenant
        return derived

    def _derive(self) -> Self:
        """Returns a copy that shares the connections, and with them the pin and the login."""
        http = copy.copy(self.get_httpx_client())
        http.headers, http.cookies = http.headers.copy(), httpx.Cookies(http.cookies)
        derived = copy.copy(self)
        derived.tenant, derived._derived = self.tenant, True
        return derived.set_httpx_client(http)

    def get_async_httpx_client(self) -> httpx.AsyncClient:
        raise NotImplementedError("this client is synchronous: call the sync function with asyncio.to_thread")


class _RaisingClient(httpx.Client):
    def send(self, request: httpx.Request, **options: Any) -> httpx.Response:
        response = super().send(request, **options)
        if not response.is_success:
            raise CsmError(response)
        return response


def connect(
    servers: str | Sequence[str],
    *,
    tenant: str = "default",
    pin: str | None = None,
    ca_file: str | None = None,
    api_key: str | None = None,
    username: str | None = None,
    password: str | None = None,
    timeout: float = 35,
) -> Client:
    """Returns a client for the controllers at `servers`. It makes no request.

    A server is https://host:port, host:port, or a host with the port 9640. One string can hold several, with commas.
    `pin` is the fingerprint of the system CA. Without a pin, the client checks the host name against `ca_file`, or against
    the CAs of the operating system. `api_key` can also be an access token. `timeout` is in seconds.
    """
    servers = [_server_url(server.strip()) for server in (servers.split(",") if isinstance(servers, str) else servers)]
    if not servers or not all(re.fullmatch(r"https://[^/?#@]+/?", server) for server in servers):
        raise ValueError(f"servers must be a list of https://host:port, not {servers!r}")
    if api_key and username:
        raise ValueError("set either an API key or a user name")
    if api_key and not re.fullmatch(r"[!-~]+", api_key.strip()):
        raise ValueError("the API key holds spaces or control characters")
    transport = RetryingTransport([httpx.URL(server) for server in servers], _trust(pin, ca_file))
    options: dict[str, Any] = {
        "base_url": servers[0],
        "transport": transport,
        "timeout": httpx.Timeout(timeout, connect=10),
        "headers": {"User-Agent": "csm-sdk-python"},
    }
    http = _RaisingClient(**options)
    if api_key:
        http.headers["Authorization"] = f"Bearer {api_key.strip()}"
    elif username:
        http.auth = Session(httpx.Client(**options), username, password or "")
    client = Client(base_url=servers[0], raise_on_unexpected_status=True)
    client.tenant = tenant
    return client.set_httpx_client(http)


def _server_url(server: str) -> str:
    if not server or "://" in server:
        return server
    return f"https://{server}" + ("" if re.search(r":\d+$", server) else ":9640")


def _trust(pin: str | None, ca_file: str | None) -> Callable[[httpx.URL], ssl.SSLContext]:
    if pin and ca_file:
        raise ValueError("set either a pin or a CA file")
    if pin:
        if not re.fullmatch(r"sha256:[0-9a-f]{64}", pin):
            raise ValueError("a pin is sha256: and 64 hex digits; `csm status` prints it")
        return lambda server: trust.pinned_context(server.host, server.port or 443, pin)
    context = trust.new_context()
    if ca_file:
        context.load_verify_locations(ca_file)
    else:
        context.load_default_certs()
    return lambda _: context


class _Page[T](Protocol):
    @property
    def items(self) -> Sequence[T] | None: ...

    @property
    def next_page_token(self) -> str | Unset: ...


def items[**P, T](list_page: Callable[P, _Page[T] | None], /, *args: P.args, **kwargs: P.kwargs) -> Iterator[T]:
    """Yields the items of all pages: `items(list_clusters.sync, "default", client=client)`."""
    while page := list_page(*args, **kwargs):
        yield from page.items or ()
        if not page.next_page_token:
            return
        kwargs["page_token"] = page.next_page_token


def plan(client: Client, method: str, path: str, body: dict[str, Any] | None = None) -> ChangePlan:
    """Returns what a dangerous operation would do, and changes nothing. Confirm it with `csm_plan=plan.hash_`."""
    return ChangePlan.from_dict(client.get_httpx_client().request(method, path, params={"planOnly": True}, json=body).json())
