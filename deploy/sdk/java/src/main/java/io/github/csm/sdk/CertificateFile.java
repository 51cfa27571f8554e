package io.github.csm.sdk;

import io.github.csm.sdk.generated.ApiException;
import io.github.csm.sdk.generated.api.CertificatesApi;
import io.github.csm.sdk.generated.api.CertificatesApi.APIGetCertificateRequest;
import io.github.csm.sdk.generated.api.CertificatesApi.APIIssueCertificateRequest;
import io.github.csm.sdk.generated.model.Certificate;
import io.github.csm.sdk.generated.model.IssueBody;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.time.Duration;
import java.time.OffsetDateTime;
import java.util.List;
import java.util.function.Consumer;

/**
 * One PEM file holds key and chain, so a reader never sees a key with the wrong certificate. The request names the
 * authority, the template and the names.
 */
public record CertificateFile(Csm csm, Path path, String tenant, IssueBody request) {

  /**
   * Writes a new key and certificate if the file is missing, the request has changed, or the certificate is revoked or due
   * for renewal. Returns whether it did. After an error, the file is unchanged.
   * It waits up to 30 seconds for another program that is renewing the same file.
   */
  public boolean ensure() throws ApiException, IOException, GeneralSecurityException {
    // The request's hash is kept in the file, because a template may change the names that were requested.
    var header = "# CSM request " + Trust.sha256(Csm.JSON.writeValueAsBytes(List.of(tenant, request))) + "\n";
    if (dueRequest(header) == null) {
      return false;
    }

    try (var _ = RenewalLock.acquire(path)) {
      var body = dueRequest(header); // another program may have renewed the file meanwhile
      if (body == null) {
        return false;
      }
      replace(header, body);
      return true;
    }
  }

  /** Returns the request for the next certificate, or null if the file needs none. */
  private IssueBody dueRequest(String header) throws ApiException, IOException {
    var body = Csm.JSON.readValue(Csm.JSON.writeValueAsBytes(request), IssueBody.class);
    var current = current(header);
    if (current == null || List.of("revoked", "expired").contains(current.getState())) {
      return body;
    }
    if (current.getRenewTime() != null && OffsetDateTime.now().isBefore(current.getRenewTime())) {
      return null;
    }
    return body.renews(current.getName());
  }

  /** Calls {@link #ensure} at once and then after each interval, until the thread is interrupted. */
  public void keepFresh(Duration interval, Runnable replaced, Consumer<Exception> failed) throws InterruptedException {
    while (true) {
      try {
        if (ensure()) {
          replaced.run();
        }
      } catch (ApiException | IOException | GeneralSecurityException e) {
        failed.accept(e);
      }
      Thread.sleep(Math.max(interval.toMillis(), 1000));
    }
  }

  /** Returns the file's content for a KeyManagerFactory. The key's password is empty. */
  public KeyStore keyStore() throws IOException, GeneralSecurityException {
    var store = KeyStore.getInstance("PKCS12");
    store.load(null, null);
    store.setEntry("csm", Keys.read(Files.readString(path)), new KeyStore.PasswordProtection(new char[0]));
    return store;
  }

  /** Returns the controller's record of the certificate in the file, or null if the file is of no use. */
  private Certificate current(String header) throws ApiException, IOException {
    try {
      var content = Files.readString(path, StandardCharsets.ISO_8859_1);
      if (!content.startsWith(header)) {
        return null;
      }
      var uid = Trust.sha256(Keys.read(content).getCertificate().getEncoded());
      return new CertificatesApi(csm)
          .getCertificate(APIGetCertificateRequest.newBuilder().tenant(tenant).certificate(uid).consistency("linearizable").build());
    } catch (NoSuchFileException | GeneralSecurityException | IllegalArgumentException missingOrDamaged) {
      return null;
    } catch (ApiException e) {
      if (Csm.isNotFound(e)) {
        return null;
      }
      throw e;
    }
  }

  private void replace(String header, IssueBody body) throws ApiException, IOException, GeneralSecurityException {
    // Creating the file first keeps an unwritable folder from costing a certificate at each attempt.
    var temporary = Files.createTempFile(path.toAbsolutePath().getParent(), ".csm-", "");
    try {
      var key = Keys.generate();
      var issued = new CertificatesApi(csm)
          .issueCertificate(APIIssueCertificateRequest.newBuilder().tenant(tenant).issueBody(body.csr(Keys.request(key))).build());
      Files.writeString(temporary, header + Keys.pem(key.getPrivate()) + issued.getChain(), StandardOpenOption.WRITE, StandardOpenOption.SYNC);
      Files.move(temporary, path, StandardCopyOption.ATOMIC_MOVE);
    } finally {
      Files.deleteIfExists(temporary);
    }
  }
}
