package io.github.csm.sdk;

import java.io.IOException;
import java.net.Authenticator;
import java.net.CookieHandler;
import java.net.ProxySelector;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpHeaders;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Flow;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSession;

/** Presents the transport as an HttpClient, which is the only place where the generated code lets a request be retried. */
final class HttpAdapter extends HttpClient {
  private final Transport transport;
  private final String apiKey;
  private final Session session;

  HttpAdapter(Transport transport, String apiKey, Session session) {
    this.transport = transport;
    this.apiKey = apiKey;
    this.session = session;
  }

  @Override
  public <T> HttpResponse<T> send(HttpRequest request, HttpResponse.BodyHandler<T> handler) throws IOException, InterruptedException {
    var response = session == null ? transport.send(request, apiKey) : session.send(request);
    var subscriber = handler.apply(new Buffered<>(response, null));
    subscriber.onSubscribe(new Flow.Subscription() {
      @Override public void request(long n) {}
      @Override public void cancel() {}
    });
    subscriber.onNext(List.of(ByteBuffer.wrap(response.body())));
    subscriber.onComplete();
    return new Buffered<>(response, subscriber.getBody().toCompletableFuture().join());
  }

  private record Buffered<T>(HttpResponse<?> raw, T body) implements HttpResponse<T>, HttpResponse.ResponseInfo {
    @Override public int statusCode() { return raw.statusCode(); }
    @Override public HttpRequest request() { return raw.request(); }
    @Override public Optional<HttpResponse<T>> previousResponse() { return Optional.empty(); }
    @Override public HttpHeaders headers() { return raw.headers(); }
    @Override public Optional<SSLSession> sslSession() { return raw.sslSession(); }
    @Override public URI uri() { return raw.uri(); }
    @Override public Version version() { return raw.version(); }
  }

  @Override
  public <T> CompletableFuture<HttpResponse<T>> sendAsync(HttpRequest request, HttpResponse.BodyHandler<T> handler) {
    return sendAsync(request, handler, null);
  }

  @Override
  public <T> CompletableFuture<HttpResponse<T>> sendAsync(
      HttpRequest request, HttpResponse.BodyHandler<T> handler, HttpResponse.PushPromiseHandler<T> pushes) {
    throw new UnsupportedOperationException("this client is synchronous");
  }

  @Override public Optional<CookieHandler> cookieHandler() { return transport.http.cookieHandler(); }
  @Override public Optional<Duration> connectTimeout() { return transport.http.connectTimeout(); }
  @Override public Redirect followRedirects() { return transport.http.followRedirects(); }
  @Override public Optional<ProxySelector> proxy() { return transport.http.proxy(); }
  @Override public SSLContext sslContext() { return transport.http.sslContext(); }
  @Override public SSLParameters sslParameters() { return transport.http.sslParameters(); }
  @Override public Optional<Authenticator> authenticator() { return transport.http.authenticator(); }
  @Override public Version version() { return transport.http.version(); }
  @Override public Optional<Executor> executor() { return transport.http.executor(); }
  @Override public void shutdown() { transport.http.shutdown(); }
  @Override public void shutdownNow() { transport.http.shutdownNow(); }
  @Override public boolean awaitTermination(Duration limit) throws InterruptedException { return transport.http.awaitTermination(limit); }
  @Override public boolean isTerminated() { return transport.http.isTerminated(); }
}
