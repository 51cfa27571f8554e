package io.github.csm.sdk;

import java.io.IOException;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.MessageDigest;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.Collection;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedTrustManager;
import javax.net.ssl.X509TrustManager;

/** Accepts a controller's certificate that chains to the pinned CA. It has no host name to check. */
final class Trust extends X509ExtendedTrustManager {
  private static final int URI_NAME = 6;

  private final String pin;

  private Trust(String pin) {
    this.pin = pin;
  }

  static SSLContext context(String pin, Path caFile) throws IOException, GeneralSecurityException {
    TrustManager[] managers = null;
    if (pin != null && caFile != null) {
      throw new IllegalArgumentException("set either a pin or a CA file");
    } else if (pin != null && !pin.matches("sha256:[0-9a-f]{64}")) {
      throw new IllegalArgumentException("a pin is sha256: and 64 hex digits; `csm status` prints it");
    } else if (pin != null) {
      managers = new TrustManager[] {new Trust(pin)};
    } else if (caFile != null) {
      try (var file = Files.newInputStream(caFile)) {
        managers = new TrustManager[] {trusting(CertificateFactory.getInstance("X.509").generateCertificates(file))};
      }
    }
    var context = SSLContext.getInstance("TLSv1.3");
    context.init(null, managers, null);
    return context;
  }

  static String sha256(byte[] data) throws GeneralSecurityException {
    return HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(data));
  }

  private static X509TrustManager trusting(Collection<? extends Certificate> roots) throws IOException, GeneralSecurityException {
    var store = KeyStore.getInstance("PKCS12");
    store.load(null, null);
    for (var root : roots) {
      store.setCertificateEntry(sha256(root.getEncoded()), root);
    }
    var factory = TrustManagerFactory.getInstance("PKIX");
    factory.init(store);
    return (X509TrustManager) factory.getTrustManagers()[0];
  }

  private X509Certificate pinnedRoot(X509Certificate[] chain) throws GeneralSecurityException {
    for (var certificate : chain) {
      if (pin.equals("sha256:" + sha256(certificate.getEncoded()))) {
        return certificate;
      }
    }
    throw new CertificateException(
        "the server sent no certificate with the pinned fingerprint; check the pin, or use a CA file if the controller has api_tls");
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String authType) throws CertificateException {
    try {
      trusting(List.of(pinnedRoot(chain))).checkServerTrusted(chain, authType);
    } catch (IOException | GeneralSecurityException e) {
      throw new CertificateException(e.getMessage(), e);
    }
    // Agents have certificates of the system CA too.
    Collection<List<?>> names = Objects.requireNonNullElse(chain[0].getSubjectAlternativeNames(), List.of());
    var uris = names.stream().filter(name -> name.get(0).equals(URI_NAME)).map(name -> name.get(1).toString()).toList();
    if (uris.size() != 1 || !uris.getFirst().matches("spiffe://[^/]+/controller/[^/]+")) {
      throw new CertificateException("the server is not a controller");
    }
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String authType, Socket socket) throws CertificateException {
    checkServerTrusted(chain, authType);
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String authType, SSLEngine engine) throws CertificateException {
    checkServerTrusted(chain, authType);
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String authType) throws CertificateException {
    throw new CertificateException("the SDK accepts no connections");
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String authType, Socket socket) throws CertificateException {
    checkClientTrusted(chain, authType);
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String authType, SSLEngine engine) throws CertificateException {
    checkClientTrusted(chain, authType);
  }

  @Override
  public X509Certificate[] getAcceptedIssuers() {
    return new X509Certificate[0];
  }
}
