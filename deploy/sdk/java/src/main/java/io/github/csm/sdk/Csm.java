package io.github.csm.sdk;

import io.github.csm.sdk.generated.ApiClient;
import io.github.csm.sdk.generated.ApiException;
import io.github.csm.sdk.generated.model.ChangePlan;
import io.github.csm.sdk.generated.model.Problem;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.ObjectMapper;

/** The client that the classes in {@code generated.api} take: {@code new ClustersApi(csm)}. Threads can share it. */
public final class Csm extends ApiClient {
  static final ObjectMapper JSON = createDefaultObjectMapper();

  private final HttpClient http;

  private Csm(HttpClient http, String server) {
    this.http = http;
    updateBaseUri(server.replaceFirst("/$", ""));
  }

  /** Begins a client for the controllers at these addresses: https://host:port, host:port, or a host with the port 9640. */
  public static Builder servers(String... servers) {
    return new Builder(Stream.of(servers).map(String::strip).map(Csm::serverUrl).toList());
  }

  private static String serverUrl(String server) {
    if (server.isEmpty() || server.contains("://")) {
      return server;
    }
    return "https://" + server + (server.matches(".*:\\d+") ? "" : ":9640");
  }

  @Override
  public HttpClient getHttpClient() {
    return http;
  }

  /** Returns what a dangerous operation would do, and changes nothing. Confirm it with the parameter {@code csMPlan}. */
  public ChangePlan plan(String method, String path, Object body) throws ApiException {
    try {
      var content = body == null ? new byte[0] : JSON.writeValueAsBytes(body);
      var request = HttpRequest.newBuilder(URI.create(getBaseUri() + path + "?planOnly=true"))
          .header("Content-Type", "application/json")
          .method(method, HttpRequest.BodyPublishers.ofByteArray(content));
      var response = http.send(request.build(), HttpResponse.BodyHandlers.ofString());
      if (response.statusCode() != 200) {
        throw new ApiException(response.statusCode(), "no plan: " + response.body(), response.headers(), response.body());
      }
      return JSON.readValue(response.body(), ChangePlan.class);
    } catch (IOException | JacksonException e) {
      throw new ApiException(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new ApiException(e);
    }
  }

  /** Returns the controller's explanation of a refusal. It is empty if no controller has answered. */
  public static Optional<Problem> problem(ApiException e) {
    try {
      return Optional.ofNullable(JSON.readValue(String.valueOf(e.getResponseBody()), Problem.class)).filter(p -> p.getReason() != null);
    } catch (JacksonException notJson) {
      return Optional.empty();
    }
  }

  /** Reports whether a controller said that the resource does not exist. An unknown path does not count. */
  public static boolean isNotFound(ApiException e) {
    return e.getCode() == 404 && problem(e).filter(p -> !p.getReason().equals("no-such-path")).isPresent();
  }

  /** The settings of a client. A null value leaves a setting unset. */
  public static final class Builder {
    private final List<String> servers;
    private String pin;
    private Path caFile;
    private String apiKey;
    private String username;
    private String password;
    private Duration timeout = Duration.ofSeconds(35);

    private Builder(List<String> servers) {
      this.servers = servers;
    }

    /** Verifies controllers by the fingerprint of the system CA. */
    public Builder pin(String pin) {
      this.pin = pin;
      return this;
    }

    /** Verifies the host name against the CAs in a PEM file. Without this and a pin, the JVM's CAs apply. */
    public Builder caFile(Path caFile) {
      this.caFile = caFile;
      return this;
    }

    /** Logs in with an API key or an access token. */
    public Builder apiKey(String apiKey) {
      this.apiKey = apiKey == null ? null : apiKey.strip();
      return this;
    }

    /** Starts a session, which the client refreshes. The user must not need a second factor. */
    public Builder login(String username, String password) {
      this.username = username;
      this.password = password;
      return this;
    }

    /** Limits each attempt. The default is 35 s, which is longer than a controller works on a request. */
    public Builder timeout(Duration timeout) {
      this.timeout = timeout;
      return this;
    }

    /** Checks the settings and returns a client. It makes no request. */
    public Csm build() throws IOException, GeneralSecurityException {
      if (servers.isEmpty() || !servers.stream().allMatch(s -> s.matches("https://[^/?#@]+/?"))) {
        throw new IllegalArgumentException("servers must be a list of https://host:port, not " + servers);
      }
      if (apiKey != null && username != null) {
        throw new IllegalArgumentException("set either an API key or a user name");
      }
      if (apiKey != null && !apiKey.matches("[!-~]+")) {
        throw new IllegalArgumentException("the API key is empty, or holds spaces or control characters");
      }
      var http = HttpClient.newBuilder().sslContext(Trust.context(pin, caFile)).connectTimeout(Duration.ofSeconds(10)).build();
      var transport = new Transport(http, servers.stream().map(URI::create).toList(), timeout);
      var session = username == null ? null : new Session(transport, username, password);
      return new Csm(new HttpAdapter(transport, apiKey, session), servers.getFirst());
    }
  }
}
