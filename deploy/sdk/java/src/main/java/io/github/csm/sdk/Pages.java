package io.github.csm.sdk;

import io.github.csm.sdk.generated.ApiException;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;

/** Pages through a list. */
public final class Pages {
  private Pages() {}

  /** Fetches the page of a token. The token of the first page is null. */
  public interface Fetcher<P> {
    P fetch(String pageToken) throws ApiException;
  }

  /** Receives one item, and may call the API. */
  public interface Action<T> {
    void accept(T item) throws ApiException;
  }

  /** Passes the items of all pages to an action. It holds one page at a time. */
  public static <P, T> void forEach(Fetcher<P> fetcher, Function<P, List<T>> items, Function<P, String> nextPageToken, Action<T> action)
      throws ApiException {
    String token = null;
    do {
      P page = fetcher.fetch(token);
      for (T item : Objects.requireNonNullElse(items.apply(page), List.<T>of())) {
        action.accept(item);
      }
      token = nextPageToken.apply(page);
    } while (token != null && !token.isEmpty());
  }
}
