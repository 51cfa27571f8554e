package io.github.csm.sdk;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpTimeoutException;
import java.security.cert.CertificateException;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Moves to the next server when an attempt fails. All attempts carry one idempotency key, so a write happens once. */
final class Transport {
  // These give a call 6 to 13 s, which outlasts the election of a leader.
  private static final int MAX_ATTEMPTS = 7;
  private static final long FIRST_DELAY_MS = 100;
  // A call does not wait for a quota that is reset tomorrow.
  private static final long MAX_RETRY_AFTER_MS = 30_000;
  private static final Set<Integer> TEMPORARY = Set.of(429, 502, 503, 504);
  private static final System.Logger LOG = System.getLogger(Csm.class.getName());

  final HttpClient http;
  final List<URI> servers;
  private final Duration timeout;
  private volatile int current;

  Transport(HttpClient http, List<URI> servers, Duration timeout) {
    this.http = http;
    this.servers = servers;
    this.timeout = timeout;
  }

  HttpResponse<byte[]> send(HttpRequest original, String token) throws IOException, InterruptedException {
    var request = HttpRequest.newBuilder(original, (_, _) -> true).setHeader("User-Agent", "csm-sdk-java");
    if (token != null) {
      request.setHeader("Authorization", "Bearer " + token);
    }
    if (!original.method().equals("GET") && original.headers().firstValue("Idempotency-Key").isEmpty()) {
      request.header("Idempotency-Key", UUID.randomUUID().toString());
    }
    var query = original.uri().getRawQuery();
    var target = original.uri().getRawPath() + (query == null ? "" : "?" + query);
    for (int attempt = 1; ; attempt++) {
      int index = current;
      long retryAfterMs = 0;
      try {
        var response = attempt(request.uri(servers.get(index).resolve(target)).build());
        retryAfterMs = 1000 * response.headers().firstValue("Retry-After").filter(s -> s.matches("\\d{1,9}")).map(Long::valueOf).orElse(0L);
        if (!TEMPORARY.contains(response.statusCode()) || retryAfterMs > MAX_RETRY_AFTER_MS || attempt == MAX_ATTEMPTS) {
          response.headers().allValues("CSM-Warning").forEach(warning -> LOG.log(System.Logger.Level.WARNING, warning));
          return response;
        }
      } catch (IOException e) {
        if (attempt == MAX_ATTEMPTS || isUntrusted(e)) {
          throw e;
        }
      }
      current = (index + 1) % servers.size();
      long delayMs = FIRST_DELAY_MS << (attempt - 1);
      Thread.sleep(Math.max(retryAfterMs, delayMs + ThreadLocalRandom.current().nextLong(delayMs)));
    }
  }

  /** Waits on a future, because the timeout of a request does not cover the response's body. */
  private HttpResponse<byte[]> attempt(HttpRequest request) throws IOException, InterruptedException {
    var response = http.sendAsync(request, HttpResponse.BodyHandlers.ofByteArray());
    try {
      return response.get(timeout.toMillis(), TimeUnit.MILLISECONDS);
    } catch (ExecutionException e) {
      throw new IOException(request.uri().getAuthority() + ": " + e.getCause(), e.getCause());
    } catch (TimeoutException _) {
      throw new HttpTimeoutException(request.uri().getAuthority() + " did not answer within " + timeout);
    } finally {
      response.cancel(true);
    }
  }

  private static boolean isUntrusted(Throwable e) {
    return e != null && (e instanceof CertificateException || isUntrusted(e.getCause()));
  }
}
