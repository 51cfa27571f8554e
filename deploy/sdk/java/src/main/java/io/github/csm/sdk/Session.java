package io.github.csm.sdk;

import io.github.csm.sdk.generated.model.LoginRequest;
import io.github.csm.sdk.generated.model.LoginResult;
import io.github.csm.sdk.generated.model.RefreshSessionRequest;
import java.io.IOException;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Objects;
import tools.jackson.core.JacksonException;

/** Adds an access token to each request. It refreshes the session, or logs in again if the session has ended. */
final class Session {
  private final Transport transport;
  private final LoginRequest login;
  private String access;
  private String refresh;
  private Instant refreshAt = Instant.MIN;

  Session(Transport transport, String username, String password) {
    this.transport = transport;
    this.login = new LoginRequest().username(username).password(password);
  }

  HttpResponse<byte[]> send(HttpRequest request) throws IOException, InterruptedException {
    var token = token(null);
    var response = transport.send(request, token);
    return response.statusCode() == 401 ? transport.send(request, token(token)) : response;
  }

  /** Is synchronized because a second use of a refresh token ends the session. */
  private synchronized String token(String refused) throws IOException, InterruptedException {
    if (Objects.equals(access, refused) || Instant.now().isAfter(refreshAt)) {
      var result = renew();
      if (!result.getState().equals("loggedIn") || result.getRequired() != null) {
        var step = Objects.requireNonNullElse(result.getRequired(), result.getState());
        throw new IOException("the login needs another step (" + step + "); use an API key");
      }
      access = result.getAccessToken();
      refresh = result.getRefreshToken();
      refreshAt = Instant.now().plusMillis(result.getExpiresIn() * 1000 * 3 / 4);
    }
    return access;
  }

  private LoginResult renew() throws IOException, InterruptedException {
    var token = refresh;
    refresh = null; // a failed attempt may have used it
    var response = token == null ? null : post("/v1/auth:refresh", new RefreshSessionRequest().refreshToken(token));
    if (response == null || response.statusCode() == 401) {
      response = post("/v1/auth:login", login);
    }
    if (response.statusCode() != 200) {
      throw new IOException("the login failed: " + new String(response.body(), StandardCharsets.UTF_8));
    }

    try {
      return Csm.JSON.readValue(response.body(), LoginResult.class);
    } catch (JacksonException e) {
      // Unchecked, it would end the loop of keepFresh.
      throw new IOException("failed to read the response to the login", e);
    }
  }

  private HttpResponse<byte[]> post(String path, Object body) throws IOException, InterruptedException {
    var request = HttpRequest.newBuilder(transport.servers.getFirst().resolve(path)).header("Content-Type", "application/json");
    return transport.send(request.POST(HttpRequest.BodyPublishers.ofByteArray(Csm.JSON.writeValueAsBytes(body))).build(), null);
  }
}
