"""Keeps a login with a password alive."""

import threading
import time
from collections.abc import Generator

import httpx

from .errors import CsmError, LoginError


class Session(httpx.Auth):
    """Adds an access token to each request. It refreshes the session, or logs in again if the session has ended."""

    def __init__(self, anonymous: httpx.Client, username: str, password: str) -> None:
        self._anonymous = anonymous
        self._login = {"username": username, "password": password}
        # Held during a refresh, because a second use of a refresh token ends the session.
        self._lock = threading.Lock()
        self._access = self._refresh = ""
        self._refresh_at = 0.0

    def auth_flow(self, request: httpx.Request) -> Generator[httpx.Request, httpx.Response, None]:
        token = self._token(refused="")
        request.headers["Authorization"] = f"Bearer {token}"
        if (yield request).status_code == 401:
            request.headers["Authorization"] = f"Bearer {self._token(refused=token)}"
            yield request

    def _token(self, refused: str) -> str:
        with self._lock:
            if self._access == refused or time.time() >= self._refresh_at:
                result = self._renew().json()
                if result["state"] != "loggedIn" or result.get("required"):
                    raise LoginError(f"the login needs another step ({result.get('required', result['state'])}); use an API key")
                self._access, self._refresh = result["accessToken"], result["refreshToken"]
                self._refresh_at = time.time() + result["expiresIn"] * 3 / 4
            return self._access

    def _renew(self) -> httpx.Response:
        token, self._refresh = self._refresh, ""  # a failed attempt may have used it
        response = self._anonymous.post("/v1/auth:refresh", json={"refreshToken": token}) if token else None
        if response is None or response.status_code == 401:
            response = self._anonymous.post("/v1/auth:login", json=self._login)
        if not response.is_success:
            raise CsmError(response)
        return response
